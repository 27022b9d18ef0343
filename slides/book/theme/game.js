// Does for the game what its sandbox prevents: fits the frame to it, follows its links, and remembers the schedules from page to page.
"use strict";
{
  const frame = document.currentScript.previousElementSibling, address = frame.dataset.src;
  const links = document.querySelectorAll(`a[href="${address}"]`);

  // remember stores a fragment, and returns the game's URL with it. Without an argument, it uses the stored one.
  function remember(fragment) {
    try {
      if (fragment) localStorage.bookGame = fragment;
      fragment = localStorage.bookGame;
    } catch { /* Storage is disabled, so the game lasts for this page. */ }
    const url = fragment ? `${address}#${fragment}` : address;
    for (const link of links) link.href = url;
    return url;
  }

  addEventListener("message", ({ source, data }) => {
    if (source !== frame.contentWindow) return;
    if (data.height) frame.style.height = `${data.height}px`;
    if (data.fragment) remember(data.fragment);
    if (data.link?.startsWith(`${location.protocol}//${location.host}/`)) location.href = data.link;
  });
  frame.src = remember();
}
