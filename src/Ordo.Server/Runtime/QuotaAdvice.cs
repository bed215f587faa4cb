using System.Diagnostics;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Explains how to free a quota. Warnings in the log and error responses use the same text.</summary>
internal static class QuotaAdvice
{
    public static string GetAdviceText(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => "Remove sequences that are no longer needed.",
            QuotaResource.Keys =>
                "Wait for keys to expire, and shorten their retention with 'ordo seq set NAME --key-retention 1d'.",
            QuotaResource.Registers => "Archive a large register with 'ordo seq register NAME --archive FILE'.",
            QuotaResource.Sessions => "Close sessions, or wait for idle ones to expire.",
            QuotaResource.Responses => "Clients must acknowledge the responses they have received, by raising the "
                + "lowest awaited request number of their sessions.",
            QuotaResource.Topics => "Remove topics that are no longer needed.",
            QuotaResource.Consumers => "Remove consumers that are no longer needed.",
            QuotaResource.Messages =>
                "Set a retention limit on a topic, remove a topic, or raise topics:maxBytes and the memory "
                    + "of all members.",
            _ => throw new UnreachableException(),
        };
}
