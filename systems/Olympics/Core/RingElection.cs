namespace Ordo.Systems.Olympics.Core;

/// <summary>A server that takes part in an election.</summary>
/// <param name="Id">Its address.</param>
/// <param name="Load">
/// For a front end, the number of its clients. For the database server, the number of requests in progress.
/// </param>
internal sealed record ElectionCandidate(string Id, int Load);

/// <summary>The ring election algorithm (Tanenbaum and van Steen, "Distributed Systems", "A ring algorithm").</summary>
/// <remarks>
/// An election message travels around the ring, and each server appends itself. When a server finds itself in the
/// message, the message has visited every live server. That server then announces the candidate with the lowest load as
/// the leader.
/// </remarks>
internal static class RingElection
{
    /// <summary>Handles an election message. An empty message starts an election.</summary>
    /// <returns>The message to pass on, or the leader to announce if the message has completed the ring.</returns>
    public static (IReadOnlyList<ElectionCandidate> Message, ElectionCandidate? Leader) Receive(
        IReadOnlyList<ElectionCandidate> message,
        ElectionCandidate self
    )
    {
        if (message.All(candidate => candidate.Id != self.Id))
        {
            return ([.. message, self], null);
        }

        var byLoad = message.OrderBy(candidate => candidate.Load);
        return (message, byLoad.ThenBy(candidate => candidate.Id, StringComparer.Ordinal).First());
    }

    /// <summary>
    /// Returns the servers that follow <paramref name="self"/> in the ring, ending with <paramref name="self"/>. The
    /// caller tries them in order until one accepts the election message.
    /// </summary>
    public static IEnumerable<string> GetSuccessors(string self, IReadOnlyList<string> ring) =>
        [.. ring.SkipWhile(server => server != self).Skip(1), .. ring.TakeWhile(server => server != self), self];
}
