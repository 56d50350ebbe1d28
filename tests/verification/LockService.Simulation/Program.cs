using LockService.Simulation.Runs;
using LockService.Simulation.Scenarios;

return await (
    args switch
    {
        [Worker.Argument, ..] => Worker.RunAsync(args),
        [ScenarioRunner.Argument, var tests] => ScenarioRunner.ServeAsync(tests),
        [ScenarioDebugger.Argument, var test] => ScenarioDebugger.RunAsync(test),
        _ => Run.StartAsync(RunOptions.Parse(args)),
    }
);
