using System.Net;

namespace Ordo.EndToEnd.Tests;

/// <summary>Waits for the preconditions of a command, so that a test needs to run the command only once.</summary>
internal static class MemberConditions
{
    /// <summary>Waits until a member serves a linearizable read, for which it needs a leader with a quorum.</summary>
    public static Task WaitForQuorumAsync(this MemberHttpClient member) =>
        Eventually.TrueAsync($"member {member.MemberId} has a quorum", async () =>
            await member.TrySendAsync(HttpMethod.Get, "v1/sequences") is { StatusCode: HttpStatusCode.OK }
        );

    /// <summary>Waits until a member reports exactly these peers as unreachable.</summary>
    public static Task WaitForUnreachablePeersAsync(this MemberHttpClient member, int[] peers) =>
        Eventually.TrueAsync($"member {member.MemberId} reaches all peers but [{string.Join(", ", peers)}]", async () =>
        {
            var status = await member.SendAsync(HttpMethod.Get, "v1/cluster");
            var unreachable =
                from peer in status.BodyJson.GetProperty("members").EnumerateArray()
                where peer.GetProperty("role").GetString() == "unreachable"
                select peer.GetProperty("id").GetInt32();
            return unreachable.SequenceEqual(peers);
        });
}
