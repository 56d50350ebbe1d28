using LockService.Simulation.Runs;
using LockService.Simulation.Scenarios;

return await (
    args switch
    {
        [Worker.Argument, ..] => Worker.RunAsync(args),
        [Player.Argument, var tests] => Player.RunAsync(tests),
        _ => Run.StartAsync(RunOptions.Parse(args)),
    }
);
