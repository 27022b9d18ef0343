# Builds an image that contains only the member binary. Run this from the repository root:
#
#   docker build --file cmd/member/Dockerfile .
#
# Without access to an image registry, "make images" builds the same image.
FROM golang:1.27.5 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o /member ./cmd/member

FROM scratch
COPY --from=build /member /member
USER 65532:65532
ENTRYPOINT ["/member"]
