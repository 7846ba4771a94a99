// A console and a browser for one test file. Both of the console's connections pass through relays that a test can cut.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer, request } from "node:http";
import { createRequire } from "node:module";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";
import { after, test } from "node:test";

// Unlike `import`, `require` searches NODE_PATH.
const load = createRequire(import.meta.url);
const axe = load("axe-core");
const { chromium } = load("playwright-core");

const LOOPBACK = "127.0.0.1";

assert(process.env.KUBECONFIG, "KUBECONFIG is unset; run these tests with `cargo xtask ci incidents`");

export function kubectl(...words) {
  return execFileSync("kubectl", words, { encoding: "utf8" });
}

/** Starts a server, and returns its port and a switch that drops all its connections. */
async function listen(server) {
  const sockets = new Set();
  let isCut = false;
  server.on("connection", (socket) => (isCut ? socket.destroy() : sockets.add(socket)));
  await once(server.unref().listen(0, LOOPBACK), "listening");
  return {
    port: server.address().port,
    cut(value) {
      isCut = value;
      if (isCut) sockets.forEach((socket) => socket.destroy());
    },
  };
}

const kubeconfig = JSON.parse(kubectl("config", "view", "--flatten", "--minify", "--output=json"));
const { cluster } = kubeconfig.clusters[0];
const apiPort = new URL(cluster.server).port;
export const clusterRelay = await listen(createServer((socket) => pipeline(socket, connect(apiPort, LOOPBACK), socket, () => {})));
cluster.server = `https://${LOOPBACK}:${clusterRelay.port}`;
const folder = mkdtempSync(join(tmpdir(), "console-"));
writeFileSync(join(folder, "kubeconfig"), JSON.stringify(kubeconfig));

const flags = ["--kubeconfig", join(folder, "kubeconfig"), "--recordings", "recordings", "--admin-socket", "data/admin.sock"];
const program = spawn("configurator", ["console", ...flags], { stdio: ["ignore", "pipe", "inherit"] });
process.on("exit", () => {
  program.kill();
  rmSync(folder, { recursive: true });
});
const [line] = await once(createInterface(program.stdout), "line");
const base = new URL(line.match(/http:\S+/)[0]);

// The browser's proxy, which reaches only the console.
export const browserRelay = await listen(
  createHttpServer((incoming, outgoing) => {
    const { url, method, headers } = incoming;
    if (!url.startsWith(`${base.origin}/`)) return outgoing.destroy();
    const forwarded = request(url, { method, headers, agent: false }, (response) => {
      // The browser may have left meanwhile, and a pipeline to a closed stream throws.
      if (outgoing.destroyed) return response.destroy();
      pipeline(response, outgoing.writeHead(response.statusCode, response.headers), () => {});
    });
    incoming.pipe(forwarded).on("error", () => outgoing.destroy());
  }),
);

const browser = await chromium.launch({
  executablePath: execFileSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).trim(),
  args: ["--disable-gpu"],
  proxy: { server: `http://${LOOPBACK}:${browserRelay.port}` },
});
after(async () => {
  await browser.close();
  program.kill();
});

/** Declares a test that starts on the overview. It also fails on a script error, a CSP violation or a request to another origin. */
export function walk(name, steps, options = {}) {
  test(name, async () => {
    const page = await browser.newPage({ baseURL: base.href, reducedMotion: "reduce", ...options });
    page.setDefaultTimeout(60_000);
    const errors = [];
    page.on("pageerror", (error) => errors.push(error.message));
    page.on("console", (message) => message.text().includes("Content Security Policy") && errors.push(message.text()));
    page.on("request", (sent) => sent.url().startsWith(base.href) || errors.push(sent.url()));
    try {
      await page.goto("./");
      await steps(page);
      assert.deepEqual(errors, []);
    } catch (error) {
      console.log(page.url(), await page.locator("body").ariaSnapshot());
      throw error;
    } finally {
      clusterRelay.cut(false);
      browserRelay.cut(false);
      await page.close();
    }
  });
}

export const region = (page, name) => page.getByRole("region", { name, exact: true });
export const link = (scope, name) => scope.getByRole("link", { name, exact: true }).first();
export const button = (scope, name) => scope.getByRole("button", { name, exact: true });
export const shows = (scope, text) => scope.getByText(text).filter({ visible: true }).first().waitFor();

/** Clicks, and waits for the next page. */
export async function follow(target) {
  await target.waitFor();
  await Promise.all([target.page().waitForEvent("load"), target.click()]);
}

/** Checks WCAG 2.2 AA and axe's best practices in both color schemes, and that the page fits the width of the window. */
export async function audit(page) {
  await page.evaluate(axe.source);
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    const { violations, passes } = await page.evaluate(() => window.axe.run({ preload: false, rules: { "target-size": { enabled: true } } }));
    const found = violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id} in ${colorScheme}: ${node.target}: ${node.failureSummary}`));
    assert.equal(found.length, 0, found.join("\n"));
    assert(passes.some(({ id }) => id === "color-contrast"));
  }
  assert(await page.evaluate(() => document.documentElement.scrollWidth <= window.innerWidth), "the page scrolls sideways");
}

export function awaitUpgrade(name) {
  kubectl("wait", "upgrade", name, "--namespace=shop", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=60s");
}
