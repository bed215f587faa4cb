using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>Prints each event as one line of JSON.</summary>
internal sealed class JsonClusterEventReporter(string dataDirectory) : IClusterEventReporter
{
    private static readonly JsonSerializerOptions SerializerOptions = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public void OnAllMembersStarted(IReadOnlyList<(ClusterFileMember Member, int ProcessId)> members) =>
        WriteEvent(
            new
            {
                @event = "started",
                data = dataDirectory,
                url = $"http://{members[0].Member.Address}:{members[0].Member.ApiPort}/",
                zookeeper = ClusterPorts.GetZooKeeperConnectionString(members.Select(entry => entry.Member)),
                members = members.Select(entry => new
                {
                    id = entry.Member.Id,
                    api = $"{entry.Member.Address}:{entry.Member.ApiPort}",
                    peers = $"{entry.Member.Address}:{entry.Member.PeerPort}",
                    process = entry.ProcessId,
                }),
            }
        );

    public void OnQuorumReady(IReadOnlyList<ClusterFileMember> ready, IReadOnlyList<ClusterFileMember> late) =>
        WriteEvent(new { @event = "ready", members = ready.Select(member => member.Id) });

    public void OnLateMemberReady(ClusterFileMember member) =>
        WriteEvent(new { @event = "joined", member = member.Id });

    public void OnMemberExited(
        ClusterFileMember member,
        string reason,
        string restartCommand,
        TimeSpan? restartDelay
    ) =>
        WriteEvent(
            new
            {
                @event = "ended",
                member = member.Id,
                reason,
                restart = restartCommand,
                restartDelayMs = (long?)restartDelay?.TotalMilliseconds,
            }
        );

    public void OnMemberRestarted(ClusterFileMember member, int processId) =>
        WriteEvent(
            new
            {
                @event = "restarted",
                member = member.Id,
                process = processId,
            }
        );

    private static void WriteEvent(object value) =>
        Console.Out.WriteLine(JsonSerializer.Serialize(value, SerializerOptions));
}
