using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The part of <see cref="CommandErrors"/> for leases.</summary>
internal static class LeaseErrors
{
    /// <summary>Returns null if the status belongs to another feature.</summary>
    public static OperationError? Find(in CommandResult result) =>
        result.Status switch
        {
            CommandStatus.LeaseNotFound or CommandStatus.StaleConnection => LeaseNotFound,
            _ => null,
        };

    public static OperationError LeaseNotFound { get; } =
        new(
            OrdoErrorCode.LeaseNotFound,
            "The lease does not exist. It has expired, was ended, or belongs to another user. Create a new lease."
        );
}
