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
            QuotaResource.Sequences => "Remove sequences that are no longer needed.",
            QuotaResource.Keys =>
                "Wait for idempotency keys to expire. To keep keys for a shorter time, such as one day, "
                    + "run 'ordo seq set NAME --key-retention 1d'.",
            QuotaResource.Registers => "Archive a large register with 'ordo seq register NAME --archive FILE'.",
            QuotaResource.Sessions => "Close sessions, or wait for idle ones to expire.",
            QuotaResource.Responses =>
                "Client sessions store responses until the client confirms that it has received them. Over "
                    + "HTTP, confirm them with the Ordo-Lowest-Awaited header. For example, the value 8 confirms "
                    + "the responses to requests 1 to 7.",
            QuotaResource.Topics => "Remove topics that are no longer needed.",
            QuotaResource.Consumers => "Remove consumers that are no longer needed.",
            QuotaResource.Messages =>
                "Set a retention limit on a topic, or remove a topic. To raise the quota instead, increase "
                    + "both the topics:maxBytes setting and the available memory on all members.",
            _ => throw new UnreachableException(),
        };
}
