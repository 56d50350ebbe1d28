using Xunit.Sdk;
using Xunit.v3;

// Run the tests sequentially, so that one test's faults and load cannot disturb another.
[assembly: Parallelization(Mode = ParallelMode.None)]
