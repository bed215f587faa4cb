namespace Ordo.Olympics.Machine;

/// <summary>A server that may lead.</summary>
/// <param name="Load">How many clients it serves, or a database how many requests at this moment.</param>
internal sealed record Candidate(string Id, int Load);

/// <summary>The election that goes round the ring of servers (specs/s10 §7).</summary>
internal static class RingElection
{
    /// <summary>
    /// What a server does with the message: it adds itself and passes it on, or tells everybody who leads.
    /// </summary>
    /// <returns>The message for the next living server; or the leader, once it has been round.</returns>
    public static (IReadOnlyList<Candidate> Message, Candidate? Leader) Take(
        IReadOnlyList<Candidate> message,
        Candidate self
    ) =>
        message.Any(candidate => candidate.Id == self.Id)
            ? (
                message,
                message
                    .OrderBy(candidate => candidate.Load)
                    .ThenBy(candidate => candidate.Id, StringComparer.Ordinal)
                    .First()
            )
            : ([.. message, self], null);

    /// <summary>
    /// Whom a server tries to send the message to, one after the other until one takes it; itself at last.
    /// </summary>
    public static IEnumerable<string> Behind(string self, IReadOnlyList<string> ring) =>
        [.. ring.SkipWhile(server => server != self).Skip(1), .. ring.TakeWhile(server => server != self), self];
}
