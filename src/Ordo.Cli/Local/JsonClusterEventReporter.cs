using System.Text.Json.Nodes;
using Ordo.Cli.Commands;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>Prints each event as one line of JSON.</summary>
internal sealed class JsonClusterEventReporter(string dataDirectory) : IClusterEventReporter
{
    public void OnAllMembersStarted(IReadOnlyList<(ClusterFileMember Member, int ProcessId)> members) =>
        WriteEvent(
            new JsonObject
            {
                ["event"] = "started",
                ["data"] = dataDirectory,
                ["url"] = $"http://{members[0].Member.UrlHost}:{members[0].Member.ApiPort}/",
                ["zookeeper"] = ClusterPorts.GetZooKeeperConnectionString(members.Select(entry => entry.Member)),
                ["members"] = new JsonArray([
                    .. members.Select(entry => new JsonObject
                    {
                        ["id"] = entry.Member.Id,
                        ["api"] = $"{entry.Member.UrlHost}:{entry.Member.ApiPort}",
                        ["peers"] = $"{entry.Member.UrlHost}:{entry.Member.PeerPort}",
                        ["process"] = entry.ProcessId,
                    }),
                ]),
            }
        );

    public void OnQuorumReady(IReadOnlyList<ClusterFileMember> ready, IReadOnlyList<ClusterFileMember> late) =>
        WriteEvent(
            new JsonObject
            {
                ["event"] = "ready",
                ["members"] = new JsonArray([.. ready.Select(member => member.Id)]),
                ["console"] = $"http://{ready[0].UrlHost}:{ready[0].ApiPort}/",
            }
        );

    public void OnLateMemberReady(ClusterFileMember member) =>
        WriteEvent(new JsonObject { ["event"] = "joined", ["member"] = member.Id });

    public void OnMemberExited(
        ClusterFileMember member,
        string reason,
        string restartCommand,
        TimeSpan? restartDelay
    ) =>
        WriteEvent(
            new JsonObject
            {
                ["event"] = "ended",
                ["member"] = member.Id,
                ["reason"] = reason,
                ["restart"] = restartCommand,
                ["restartDelay"] = JsonOutput.FormatDuration(restartDelay),
            }
        );

    public void OnMemberRestarted(ClusterFileMember member, int processId) =>
        WriteEvent(
            new JsonObject
            {
                ["event"] = "restarted",
                ["member"] = member.Id,
                ["process"] = processId,
            }
        );

    /// <summary>Prints an event without its fields that are null.</summary>
    private static void WriteEvent(JsonObject fields)
    {
        foreach (var (name, _) in fields.Where(entry => entry.Value is null).ToList())
        {
            fields.Remove(name);
        }

        Console.Out.WriteLine(fields.ToJsonString());
    }
}
