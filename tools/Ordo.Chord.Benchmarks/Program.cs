using System.CommandLine;
using Ordo.Chord;
using Ordo.Chord.Benchmarks;

// The nodes of the ring are this program again.
return new RootCommand("Measures a ring.") { BenchCommand.Create(), SystemCommand.Create() }
    .Parse(args)
    .Invoke();
