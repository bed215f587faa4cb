using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Shortcuts to the most used payloads of a <see cref="CommandResult"/>.</summary>
internal static class ResultExtensions
{
    extension(CommandResult result)
    {
        public IssuedIds Ids => result.GetPayload<IssuedIds>();

        public PublishedOffsets Offsets => result.GetPayload<PublishedOffsets>();

        public bool ExceedsMessageQuota => result.Payload is ExceededQuota { Resource: QuotaResource.Messages };

        public bool ExceedsResponseQuota => result.Payload is ExceededQuota { Resource: QuotaResource.Responses };
    }
}
