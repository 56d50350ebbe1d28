// Acquires a lock, and prints whether it is held: at the start, and again after a line on standard input.
import { createInterface } from "node:readline";
import { Client } from "lockservice";

const lease = await new Client().lock("frozen", { ttlMs: 5_000 });
const report = () => console.log(lease.isHeld ? "held" : "lost");
report();
createInterface(process.stdin).once("line", () => {
  report();
  process.exit();
});
