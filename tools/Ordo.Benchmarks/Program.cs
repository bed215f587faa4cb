using Ordo.Benchmarks;
using Ordo.Benchmarks.Primary;
using Ordo.Cli;

// `ordo` with more verbs: the members under load are this program again, started with `serve`.
return OrdoProgram.Run(
    args,
    ("embedded", Verbs.CreateEmbedded),
    ("etcd", Verbs.CreateEtcd),
    ("restart", Verbs.CreateRestart),
    ("members", Verbs.CreateMembers),
    ("files-failover", FilesFailoverBench.CreateVerb),
    ("topics", Verbs.CreateTopics),
    ("readers", Verbs.CreateReaders),
    ("primary", PrimaryBench.Create),
    ("numbers", Verbs.CreateNumbers),
    ("register-memory", Verbs.CreateRegisterMemory),
    ("tcp-ids", Verbs.CreateTcpIds)
);
