using System.CommandLine;
using Ordo.Cli.Audit;
using Ordo.Cli.Backups;
using Ordo.Cli.Bench;
using Ordo.Cli.Certificates;
using Ordo.Cli.Cluster;
using Ordo.Cli.Commands;
using Ordo.Cli.Consumers;
using Ordo.Cli.Contexts;
using Ordo.Cli.Demo;
using Ordo.Cli.Lab;
using Ordo.Cli.Leases;
using Ordo.Cli.Local;
using Ordo.Cli.Locks;
using Ordo.Cli.Sequences;
using Ordo.Cli.Serve;
using Ordo.Cli.Topics;
using Ordo.Cli.Tree;
using Ordo.Cli.Users;
using Ordo.Cli.Wal;
using Ordo.CommandLine;

namespace Ordo.Cli;

/// <summary>A top-level command.</summary>
/// <param name="Group">The heading under which the help lists the command.</param>
/// <param name="GlobalOptions">The global options that the command accepts.</param>
internal sealed record CatalogEntry(
    string Group,
    string Name,
    Func<CliCommand> Create,
    IReadOnlyList<Option> GlobalOptions,
    string? Alias = null
);

/// <summary>Lists the top-level commands, in the order of the help text.</summary>
internal static class CommandCatalog
{
    private const string Data = "Data";
    private const string Operations = "Operations";
    private const string Tools = "Tools";

    public static List<CatalogEntry> Create(IEnumerable<(string Name, Func<CliCommand> Create)> extraTools)
    {
        var client = GlobalOptions.ForClients;
        Option[] local = [GlobalOptions.Json];
        return
        [
            new(Data, "next", NextIdsCliCommand.Create, client),
            new(Data, "seq", SeqCommand.Create, client, Alias: "sequence"),
            new(Data, "topic", TopicCommand.Create, client),
            new(Data, "consumer", ConsumerCliCommand.Create, client),
            new(Data, "lock", LockCliCommand.Create, client),
            new(Data, "lease", LeaseCliCommand.Create, client),
            new(Data, "node", NodeCommand.Create, client, Alias: "tree"),
            new(Operations, "up", UpCommand.Create, local),
            new(Operations, "serve", ServeCommand.Create, local),
            new(Operations, "cluster", ClusterCommand.Create, client),
            new(Operations, "user", UserCommand.Create, client),
            new(Operations, "audit", AuditCommand.Create, client),
            new(Operations, "certs", CertsCommand.Create, local),
            new(Operations, "backup", BackupCommand.Create, client),
            new(Operations, "restore", RestoreCommand.Create, local),
            new(Tools, "context", ContextCommand.Create, client),
            new(Tools, "wal", WalCommand.Create, []),
            new(Tools, "bench", BenchCommand.Create, client),
            new(Tools, "demo", DemoCommand.Create, local),
            new(Tools, "lab", BrowserLabCommand.Create, []),
            new(Tools, "completion", ShellCompletionCommand.Create, []),
            .. extraTools.Select(tool => new CatalogEntry(Tools, tool.Name, tool.Create, local)),
        ];
    }
}
