using System.Diagnostics;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Tells operators how to reduce the usage of a quota. Warnings in the log and error responses use the same text.
/// </summary>
internal static class QuotaAdvice
{
    public static string GetAdviceText(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => "Remove sequences that are no longer needed. Use 'ordo seq rm NAME'.",
            QuotaResource.Keys =>
                "Wait for idempotency keys to expire. To keep keys for a shorter time, such as one day, "
                    + "run 'ordo seq set NAME --key-retention 1d'. To raise the quota, give all members more memory.",
            QuotaResource.Registers or QuotaResource.VoidReserve =>
                "Archive a large register with 'ordo seq register NAME --archive FILE'.",
            QuotaResource.Sessions => "Reuse clients, and close sessions that are no longer needed.",
            QuotaResource.Responses =>
                "The cluster stores each response until the client confirms receiving it. HTTP clients confirm "
                    + "responses with the Ordo-Lowest-Awaited header. For example, send 'Ordo-Lowest-Awaited: 8' to "
                    + "confirm the responses to requests 1 to 7.",
            QuotaResource.Topics => "Remove topics that are no longer needed. Use 'ordo topic rm NAME'.",
            QuotaResource.Consumers => "Remove consumers that are no longer needed. Trim skipped messages.",
            QuotaResource.Messages =>
                "Set a retention limit on a topic with 'ordo topic set', or remove a topic with 'ordo topic rm'. "
                    + "To raise the quota instead, increase both the topics:maxBytes setting and the available "
                    + "memory on all members.",
            QuotaResource.Leases => "End leases that are no longer needed. See 'ordo lease list'.",
            QuotaResource.Locks => "Release locks, or reduce the number of waiters. See 'ordo locks'.",
            QuotaResource.Tree => "Delete nodes that are no longer needed. Use 'ordo tree rm PATH'.",
            _ => throw new UnreachableException(),
        };
}
