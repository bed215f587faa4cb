using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Shortcuts to the most used payloads of a <see cref="CommandResult"/>.</summary>
internal static class ResultExtensions
{
    extension(CommandResult result)
    {
        public IssuedIds Ids => result.GetPayload<IssuedIds>();

        public PublishedOffsets Offsets => result.GetPayload<PublishedOffsets>();

        /// <summary>Whether the command was executed, but its data did not fit.</summary>
        public bool ExceedsBudget => result.Payload is ExceededQuota { Resource: not QuotaResource.Responses };

        public bool ExceedsResponseQuota => result.Payload is ExceededQuota { Resource: QuotaResource.Responses };
    }
}
