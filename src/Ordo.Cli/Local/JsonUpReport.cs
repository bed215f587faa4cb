using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>The report for programs: one JSON object per line.</summary>
internal sealed class JsonUpReport(string dataDirectory) : IUpReport
{
    private static readonly JsonSerializerOptions WithoutNulls = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public void Started(IReadOnlyList<(MemberEntry Member, int ProcessId)> members) =>
        Tell(
            new
            {
                @event = "started",
                data = dataDirectory,
                url = $"http://{members[0].Member.Address}:{members[0].Member.ApiPort}/",
                members = members.Select(one => new
                {
                    id = one.Member.Id,
                    api = $"{one.Member.Address}:{one.Member.ApiPort}",
                    peers = $"{one.Member.Address}:{one.Member.PeerPort}",
                    process = one.ProcessId,
                }),
            }
        );

    public void Ready(IReadOnlyList<MemberEntry> ready, IReadOnlyList<MemberEntry> late) =>
        Tell(new { @event = "ready", members = ready.Select(member => member.Id) });

    public void Joined(MemberEntry member) => Tell(new { @event = "joined", member = member.Id });

    public void Ended(MemberEntry member, string reason, string restartLine, TimeSpan? again) =>
        Tell(
            new
            {
                @event = "ended",
                member = member.Id,
                reason,
                restart = restartLine,
                againInMs = (long?)again?.TotalMilliseconds,
            }
        );

    public void Restarted(MemberEntry member, int processId) =>
        Tell(
            new
            {
                @event = "restarted",
                member = member.Id,
                process = processId,
            }
        );

    private static void Tell(object line) => Console.Out.WriteLine(JsonSerializer.Serialize(line, WithoutNulls));
}
