using Ordo.Cli.Contexts;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>Prints events as human-readable text.</summary>
internal sealed class TextClusterEventReporter(string dataDirectory) : IClusterEventReporter
{
    private IReadOnlyList<ClusterFileMember> _members = [];

    public void OnAllMembersStarted(IReadOnlyList<(ClusterFileMember Member, int ProcessId)> members)
    {
        _members = [.. members.Select(member => member.Member)];
        WriteLine($"a cluster of {members.Count} in {dataDirectory}");
        var table = new TextTable("member", "api", "peers", "process");
        foreach (var (member, processId) in members)
        {
            var process = processId == 0 ? "-" : $"{processId}";
            table.AddRow(
                $"{member.Id}",
                $"{member.UrlHost}:{member.ApiPort}",
                $"{member.UrlHost}:{member.PeerPort}",
                process
            );
        }

        table.WriteToConsole();
        if (ClusterPorts.GetZooKeeperConnectionString(_members) is { } connectionString)
        {
            WriteLine($"ZooKeeper connection string: {connectionString}");
        }
    }

    public void OnQuorumReady(IReadOnlyList<ClusterFileMember> ready, IReadOnlyList<ClusterFileMember> late)
    {
        var first = ready[0];

        // If the user has saved contexts, a command without --server could go to another cluster.
        var isDefault = _members[0].ApiPort == ClusterFile.DefaultBasePort + 10 && !File.Exists(ContextFile.FilePath);
        var ports = string.Join(',', _members.Select(member => member.ApiPort));
        var server = isDefault ? "" : ShellCommand.Format($" --server {first.UrlHost}:{ports}");
        var lateSuffix =
            late.Count == 0 ? "" : $" (without member {string.Join(", ", late.Select(member => member.Id))})";
        WriteLine($"ready{lateSuffix}: http://{first.UrlHost}:{first.ApiPort}/");
        WriteLine($"web console: http://{first.UrlHost}:{first.ApiPort}/");
        var endpoints = _members.Select(member => $"{member.UrlHost}:{member.ApiPort}");
        WriteLine($"applications connect to: {string.Join(',', endpoints)}");
        WriteLine("to get the next ID, run one of these commands in another terminal:");
        WriteLine($"  {ShellCommand.Quote(ProgramName.AsInvoked)} next tickets{server}");
        WriteLine(
            ShellCommand.Format($"  curl -d '' http://{first.UrlHost}:{first.ApiPort}/v1/sequences/tickets/next")
        );
        WriteLine("to see the members and their leader:");
        WriteLine($"  {ShellCommand.Quote(ProgramName.AsInvoked)} cluster status{server}");
    }

    public void OnLateMemberReady(ClusterFileMember member) => WriteLine($"member {member.Id} is ready too");

    public void OnMemberExited(
        ClusterFileMember member,
        string reason,
        string restartCommand,
        TimeSpan? restartDelay
    ) =>
        WriteLine(
            $"{FormatExit(member, reason.TrimEnd('.'))}. {FormatRestartHint(reason, restartCommand, restartDelay)}"
        );

    public void OnMemberRestarted(ClusterFileMember member, int processId) =>
        WriteLine($"member {member.Id} was started again as process {processId}");

    /// <summary>
    /// Formats the line that reports a member's exit. Adds the member's ID unless the reason already starts with it.
    /// </summary>
    private static string FormatExit(ClusterFileMember member, string reason) =>
        reason.StartsWith($"Member {member.Id} ", StringComparison.Ordinal)
            ? $"ended: {reason}"
            : $"member {member.Id} ended: {reason}";

    private static string FormatRestartHint(string reason, string restartCommand, TimeSpan? restartDelay) =>
        restartDelay switch
        {
            { Ticks: 0 } => "Restarting it now",
            { } wait => $"Restarting it in {Math.Max(0.1, wait.TotalSeconds):0.#} s",
            _ when MemberProcess.WasStoppedExternally(reason) => $"Start it again with: {restartCommand}",
            _ => $"After you fix the cause, start it again with: {restartCommand}",
        };

    private static void WriteLine(string line) => Console.Out.WriteLine(line);
}
