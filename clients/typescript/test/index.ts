// All tests run in one process, so that they can share one service.
import { after, describe } from "node:test";
import { testArguments } from "./arguments.js";
import { testBackground } from "./background.js";
import { testBursts } from "./bursts.js";
import { testCalls } from "./calls.js";
import { testCleanup } from "./cleanup.js";
import { testConnects } from "./connects.js";
import { testCredentials } from "./credentials.js";
import { testFaults, testGlobalFaults } from "./faults.js";
import { testLeaders } from "./leaders.js";
import { testLocks } from "./locks.js";
import { testPackage } from "./package.js";
import { testPrimitives } from "./primitives.js";
import { testQueues } from "./queues.js";
import { testRetryLimit } from "./retry-limit.js";
import { Service } from "./service.js";
import { testSignals } from "./signals.js";
import { testProxies, testTransport } from "./transport.js";
import { testValues } from "./values.js";
import { testWaitQueues } from "./wait-queues.js";
import { testWaits } from "./waits.js";

const service = await Service.start();
after(() => service.end());
describe("with a fake service", testCalls);
describe("credentials that change", testCredentials);
describe("invalid arguments", testArguments);
describe("signals", testSignals);
describe("queued waits", testWaitQueues);
describe("proxy variables", testProxies);
// These tests spend most of their time waiting, so they run concurrently.
describe("the service", { concurrency: 16 }, () => {
  testPackage(service);
  testFaults(service);
  testCleanup(service);
  testBackground(service);
  testConnects();
  testWaits();
  testTransport();
  testLocks(service);
  testLeaders(service);
  testValues(service);
  testPrimitives(service);
  testQueues(service);
});
describe("bursts and processes", () => testBursts(service));
describe("with exclusive use of the service and the clock", () => testGlobalFaults(service));
describe("in fake time", testRetryLimit);
