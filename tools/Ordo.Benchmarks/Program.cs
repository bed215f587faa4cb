using Ordo.Benchmarks;
using Ordo.Benchmarks.Primary;
using Ordo.Cli;

// `ordo` with more verbs: the members under load are this program again, started with `serve`.
return OrdoProgram.Run(
    args,
    ("embedded", BenchmarkCommands.CreateEmbeddedCommand),
    ("etcd", BenchmarkCommands.CreateEtcdCommand),
    ("restart", BenchmarkCommands.CreateRestartCommand),
    ("members", BenchmarkCommands.CreateMembersCommand),
    ("files-failover", FilesFailoverBench.CreateCommand),
    ("topics", BenchmarkCommands.CreateTopicsCommand),
    ("readers", BenchmarkCommands.CreateReadersCommand),
    ("primary", PrimarySequencerBench.CreateCommand),
    ("numbers", BenchmarkCommands.CreateNumbersCommand),
    ("register-memory", BenchmarkCommands.CreateRegisterMemoryCommand),
    ("tcp-ids", BenchmarkCommands.CreateTcpIdsCommand)
);
