using Ordo.Simulator;

return args switch
{
    ["simulate", .. var rest] => SimulateCommand.Run(rest),
    ["injected-bugs", .. var rest] => InjectedBugsCommand.Run(rest, Console.Out),
    _ => PrintUsage(),
};

static int PrintUsage()
{
    Console.Error.WriteLine("Ordo.Simulator: expected `simulate` or `injected-bugs`. See docs/internals/simulator.md.");
    return 2;
}
