using Ordo.Benchmarks;
using Ordo.Benchmarks.Capacity;
using Ordo.Benchmarks.Comparison;
using Ordo.Benchmarks.Locks;
using Ordo.Benchmarks.Primary;
using Ordo.Benchmarks.Scaling;
using Ordo.Benchmarks.Tree;
using Ordo.Cli;
using Ordo.TestKit;

HeapProbe.ListenIfEnabled();

try
{
    // This tool is `ordo` with additional commands. It starts members by running itself with `serve`.
    return OrdoProgram.Run(
        args,
        ("compare", CompareBench.CreateCommand),
        ("scale", ScalingBench.CreateCommand),
        ("embedded", BenchmarkCommands.CreateEmbeddedBenchCommand),
        ("restart", BenchmarkCommands.CreateRestartBenchCommand),
        ("members", BenchmarkCommands.CreateMembershipChangeBenchCommand),
        ("files-failover", FileServerFailoverBench.CreateCommand),
        ("readers", BenchmarkCommands.CreateTopicReadersBenchCommand),
        ("primary", PrimaryBackupBench.CreateCommand),
        ("numbers", BenchmarkCommands.CreateRegisterNumberBenchCommand),
        ("register-memory", BenchmarkCommands.CreateRegisterMemoryBenchCommand),
        ("compare-locks", LockBench.CreateCommand),
        ("lease-failover", LeaseFailoverBench.CreateCommand),
        ("leases", LeaseScaleBench.CreateCommand),
        ("compare-zookeeper", TreeThroughputBench.CreateCommand),
        ("tree-memory", TreeMemoryBench.CreateCommand),
        ("tree-watchers", TreeWatchersBench.CreateCommand),
        ("zookeeper-failover", SessionFailoverBench.CreateCommand),
        (KeyCapacityBench.CommandName, KeyCapacityBench.CreateCommand),
        (TopicCapacityBench.CommandName, TopicCapacityBench.CreateCommand),
        (LeaderProcess.CommandName, LeaderProcess.CreateCommand),
        ("tcp-ids", BenchmarkCommands.CreateTcpIdsBenchCommand)
    );
}
catch (Exception failure) when (failure is TestKitException or TestSetupException)
{
    Console.Error.WriteLine(failure.Message);
    return 1;
}
