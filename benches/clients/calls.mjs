// Makes calls with free capacity for compare.py, and prints their seconds and CPU seconds.
const [mode, checkout] = process.argv.slice(2);
const { throttle } = await import(`${checkout}/clients/typescript/dist/index.js`);

const rateLimit = { requestCount: 100_000, windowSeconds: 0.1 };
const api = { platform: "bench", connection: "node", rateLimit };

async function caller(calls) {
  for (let made = 0; made < calls; made++) await throttle(api, () => made);
}

await caller(500);
const [began, used] = [performance.now(), process.cpuUsage()];
if (mode === "serial") await caller(4000);
else await Promise.all(Array.from({ length: 64 }, () => caller(400)));
const { user, system } = process.cpuUsage(used);
console.log([(performance.now() - began) / 1e3, (user + system) / 1e6]);
