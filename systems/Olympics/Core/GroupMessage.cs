using System.Text.Json.Serialization;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Olympics.Core;

/// <summary>A message that a front end sends to every other one, over FIFO channels.</summary>
[JsonDerivedType(typeof(ClientRequestBatch), "request")]
[JsonDerivedType(typeof(Ack), "ack")]
[JsonDerivedType(typeof(FailedMemberFlushed), "flushed")]
[JsonDerivedType(typeof(NoMoreRequestsInView), "closed")]
internal abstract record GroupMessage
{
    /// <summary>
    /// Carries client requests that have consecutive Lamport times. The message is also used to relay the requests of a
    /// failed front end.
    /// </summary>
    public sealed record ClientRequestBatch(LamportTimestamp First, int Count = 1) : GroupMessage
    {
        public IEnumerable<LamportTimestamp> GetTimestamps() =>
            Enumerable.Range(0, Count).Select(index => First with { Time = First.Time + index });
    }

    /// <summary>Acknowledges all client requests in a <see cref="ClientRequestBatch"/>.</summary>
    /// <param name="Clock">The sender's logical clock.</param>
    public sealed record Ack(long Clock, ClientRequestBatch Acknowledged) : GroupMessage;

    /// <summary>
    /// Announces that the sender has finished forwarding a failed front end's undelivered requests to the group.
    /// </summary>
    public sealed record FailedMemberFlushed(int FailedMember) : GroupMessage;

    /// <summary>
    /// Announces that the sender will multicast no more requests in the current view. A view ends when another front
    /// end joins the group.
    /// </summary>
    public sealed record NoMoreRequestsInView : GroupMessage;
}
