using Ordo.Benchmarks;
using Ordo.Benchmarks.Capacity;
using Ordo.Benchmarks.Comparison;
using Ordo.Benchmarks.Interfaces;
using Ordo.Benchmarks.Invoices;
using Ordo.Benchmarks.Locks;
using Ordo.Benchmarks.Scaling;
using Ordo.Benchmarks.Systems.Chord;
using Ordo.Benchmarks.Systems.Olympics;
using Ordo.Benchmarks.Systems.PrimarySequencer;
using Ordo.Benchmarks.Systems.Sequencer;
using Ordo.Cli;
using Ordo.CommandLine;
using Ordo.Systems;
using Ordo.TestKit;

ProcessProbe.ListenIfEnabled();

// This tool also hosts the servers of reference systems, so that they answer its probes.
if (args is ["systems", ..])
{
    return CommandRunner.ReportFailures(() => CommandRunner.Invoke(SystemsProgram.Parse(args)));
}

try
{
    // This tool is `ordo` with additional commands. It starts members by running itself with `serve`.
    return OrdoProgram.Run(
        args,
        ("compare", CompareCommand.Create),
        (InterfacesBench.CommandName, InterfacesBench.CreateCommand),
        ("stages", StagesBench.CreateCommand),
        ("scale", ScalingBench.CreateCommand),
        ("failover", FailoverBench.CreateCommand),
        (InvoiceBench.CommandName, InvoiceBench.CreateCommand),
        ("lock-takeover", TakeoverBench.CreateCommand),
        (HistoryBench.CommandName, HistoryBench.CreateCommand),
        (BackupBench.CommandName, BackupBench.CreateCommand),
        (TopicCapacityBench.CommandName, TopicCapacityBench.CreateCommand),
        (VolumeBench.CommandName, VolumeBench.CreateCommand),
        (LeaderProcess.CommandName, LeaderProcess.CreateCommand),
        (SequencerBench.CommandName, SequencerBench.CreateCommand),
        (PrimarySequencerBench.CommandName, PrimarySequencerBench.CreateCommand),
        (ChordBench.CommandName, ChordBench.CreateCommand),
        (OlympicsBench.CommandName, OlympicsBench.CreateCommand)
    );
}
catch (Exception failure) when (failure is TestKitException or TestSetupException)
{
    Console.Error.WriteLine(failure.Message);
    return 1;
}
