using Ordo.Benchmarks;
using Ordo.Benchmarks.Primary;
using Ordo.Cli;

// `ordo` with more verbs: the members under load are this program again, started with `serve`.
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
