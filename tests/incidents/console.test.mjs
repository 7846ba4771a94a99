import assert from "node:assert/strict";

import { audit, awaitUpgrade, browserRelay, button, clusterRelay, follow, kubectl, link, region, shows, walk } from "./session.mjs";

// The group on the overview, the link in it, and the cause that the next page must show.
const INCIDENTS = [
  ["Missing permission", "shop/backups", /patch configmaps in shop/],
  ["Quota exceeded", "marketing/spring-sale", /exceeded quota: objects/],
  ["Handler failed", "shop/revenue", /the script requested a panic/],
  ["Store unavailable", "credentials", /secretstore/],
  ["Member not ready", "shop/orders", /postgres/],
  ["Waiting for approval", "shop/catalog", /confirm/],
];

async function findCause(page, [group, name, cause]) {
  await follow(link(region(page, group), name));
  await shows(region(page, group), cause);
  await shows(region(page, group), "What to do");
}

async function auditWideAndNarrow(page) {
  for (const width of [320, 1280]) {
    await page.setViewportSize({ width, height: 720 });
    await audit(page);
  }
}

for (const incident of INCIDENTS) {
  walk(`one click reaches the cause: ${incident[0]}`, async (page) => {
    await findCause(page, incident);
    await auditWideAndNarrow(page);
  });
}

walk("the overview follows the color scheme, and shows markup as text", async (page) => {
  await shows(page, "<img src=logo.png>");
  await auditWideAndNarrow(page);
  const color = () => page.evaluate(() => getComputedStyle(document.body).color);
  const light = await color();
  await page.emulateMedia({ colorScheme: "dark" });
  assert.notEqual(await color(), light);
});

walk("a member opens to its manifest, and no table is cut off", async (page) => {
  await page.goto("configurators/-/databases/objects/shop/orders");
  await page.setViewportSize({ width: 320, height: 720 });
  const table = region(page, "Set").locator("table");
  assert(await table.evaluate((element) => element.offsetWidth <= element.parentElement.clientWidth));
  await follow(link(table, "StatefulSet.apps shop/orders-postgres"));
  await shows(region(page, "Manifest"), "readyReplicas: 1");
  await audit(page);
});

walk("runs and plans are accessible", async (page) => {
  await page.goto("configurators/-/websites");
  await follow(link(page, "Runs"));
  await auditWideAndNarrow(page);
  await follow(page.locator("main a[href*='/runs/']").first());
  await shows(page, "pages");
  await auditWideAndNarrow(page);
  await follow(link(page, "Plan"));
  await auditWideAndNarrow(page);
});

walk(
  "causes, filters and approvals work without JavaScript",
  async (page) => {
    for (const incident of INCIDENTS) {
      await page.goto("./");
      await findCause(page, incident);
    }
    await follow(button(page, "Approve"));
    awaitUpgrade("catalog");

    await page.goto("configurators/-/websites");
    const objects = region(page, "Objects");
    await shows(objects, "help-center");
    await objects.getByRole("searchbox").fill("storefront");
    await follow(button(objects, "Apply"));
    await page.reload();
    await shows(objects, "storefront");
    assert.equal(await objects.getByText("help-center").count(), 0);
  },
  { javaScriptEnabled: false },
);

walk("the keyboard alone approves a flow, with a visible focus", async (page) => {
  for (const target of [link(region(page, "Waiting for approval"), "shop/reviews"), button(page, "Approve")]) {
    for (let presses = 0; !(await target.evaluate((element) => element === document.activeElement)); presses++) {
      assert(presses < 100, `Tab does not reach ${target}`);
      await page.keyboard.press("Tab");
    }
    assert.notEqual(await target.evaluate((element) => getComputedStyle(element).outlineStyle), "none");
    await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
  }
  awaitUpgrade("reviews");
});

for (const [peer, relay, warningOf, website] of [
  ["console", browserRelay, (page) => page.getByRole("status").getByText("Reconnecting"), "help-center"],
  ["cluster", clusterRelay, (page) => page.getByRole("alert"), "storefront"],
]) {
  walk(`a lost connection to the ${peer} is visible, and the page catches up without a reload`, async (page) => {
    await page.goto("configurators/-/websites");
    await shows(page.getByRole("status"), "Live");
    const objects = region(page, "Objects");
    await objects.getByRole("searchbox").fill("half typed");

    relay.cut(true);
    await warningOf(page).waitFor();
    kubectl("delete", "website", website, "--namespace=shop");
    await audit(page);
    await shows(objects, website);

    relay.cut(false);
    await warningOf(page).waitFor({ state: "hidden" });
    await objects.getByText(website).waitFor({ state: "detached" });
    await shows(objects, "spring-sale");
    assert.equal(await objects.getByRole("searchbox").inputValue(), "half typed");
  });
}
