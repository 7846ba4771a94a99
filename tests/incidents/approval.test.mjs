import assert from "node:assert/strict";

import { audit, awaitUpgrade, button, follow, kubectl, link, region, shows, walk } from "./session.mjs";

walk("two clicks find and approve a waiting flow", async (page) => {
  const waiting = region(page, "Waiting for approval");
  await link(waiting, "shop/catalog").waitFor();
  await audit(page);

  await follow(link(waiting, "shop/catalog"));
  await shows(page, "The switchover closes all connections");
  await audit(page);

  await follow(button(page, "Approve"));
  awaitUpgrade("catalog");
  await shows(page.locator("main > header"), "Succeeded");
  assert.equal(await button(page, "Approve").count(), 0);
  assert.equal(kubectl("get", "upgrade", "reviews", "--namespace=shop", "--output=jsonpath={.status.phase}"), "Upgrading");
});
