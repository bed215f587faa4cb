using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Short names for the payloads that the checkers and clients look at most.</summary>
internal static class ResultExtensions
{
    extension(CommandResult result)
    {
        public IssuedIds Ids => result.GetPayload<IssuedIds>();

        public PublishedOffsets Offsets => result.GetPayload<PublishedOffsets>();

        public bool ExceedsMessageQuota => result.Payload is ExceededQuota { Resource: QuotaResource.Messages };
    }
}
