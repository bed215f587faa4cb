using System.CommandLine;
using Ordo.Chord;
using Ordo.Chord.Benchmarks;

// The benchmark starts each node by running this executable, so it must include the chord command.
return new RootCommand("Measures a ring.") { BenchCommand.Create(), SystemCommand.Create() }
    .Parse(args)
    .Invoke();
