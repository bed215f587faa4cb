using Ordo.Chord.Simulator;

return args switch
{
    ["simulate", "experiments", .. var rest] => Ordo.Chord.Simulator.Experiments.ExperimentsCommand.Run(rest),
    ["simulate", .. var rest] => SimulateCommand.Run(rest, Console.Out),
    _ => PrintUsage(),
};

static int PrintUsage()
{
    Console.Error.WriteLine("Ordo.Chord.Simulator: expected `simulate`. See README.md for usage.");
    return 2;
}
