using Ordo.Benchmarks;
using Ordo.Benchmarks.Primary;
using Ordo.Cli;

// This tool is `ordo` with additional commands. It starts members by running itself with `serve`.
return OrdoProgram.Run(
    args,
    ("embedded", BenchmarkCommands.CreateEmbeddedBenchCommand),
    ("etcd", BenchmarkCommands.CreateEtcdComparisonCommand),
    ("throughput", BenchmarkCommands.CreateThroughputCommand),
    ("restart", BenchmarkCommands.CreateRestartBenchCommand),
    ("members", BenchmarkCommands.CreateMembershipChangeBenchCommand),
    ("files-failover", FileServerFailoverBench.CreateCommand),
    ("topics", BenchmarkCommands.CreatePublishBenchCommand),
    ("readers", BenchmarkCommands.CreateTopicReadersBenchCommand),
    ("primary", PrimaryBackupBench.CreateCommand),
    ("numbers", BenchmarkCommands.CreateRegisterNumberBenchCommand),
    ("register-memory", BenchmarkCommands.CreateRegisterMemoryBenchCommand),
    ("tcp-ids", BenchmarkCommands.CreateTcpIdsBenchCommand)
);
