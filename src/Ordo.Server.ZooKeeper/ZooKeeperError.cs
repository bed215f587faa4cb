using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>The error codes of ZooKeeper that Ordo sends.</summary>
internal enum ZooKeeperError
{
    Ok = 0,

    /// <summary>The operation was not attempted, because an earlier one in the same multi failed.</summary>
    RuntimeInconsistency = -2,

    /// <summary>The reply would be too large.</summary>
    MarshallingError = -5,
    Unimplemented = -6,
    BadArguments = -8,
    NoNode = -101,
    NoAuth = -102,
    BadVersion = -103,
    NoChildrenForEphemerals = -108,
    NodeExists = -110,
    NotEmpty = -111,
    InvalidAcl = -114,
    AuthFailed = -115,
    NoWatcher = -121,
    ReconfigDisabled = -123,
    QuotaExceeded = -125,
}

/// <summary>Translates the statuses of the state machine.</summary>
internal static class ZooKeeperErrors
{
    private static readonly Dictionary<CommandStatus, ZooKeeperError> ErrorsByStatus = new()
    {
        [CommandStatus.Ok] = ZooKeeperError.Ok,
        [CommandStatus.NodeNotFound] = ZooKeeperError.NoNode,
        [CommandStatus.NodeExists] = ZooKeeperError.NodeExists,
        [CommandStatus.NodeVersionMismatch] = ZooKeeperError.BadVersion,
        [CommandStatus.NodeNotEmpty] = ZooKeeperError.NotEmpty,
        [CommandStatus.NodeAccessDenied] = ZooKeeperError.NoAuth,
        [CommandStatus.ParentIsEphemeral] = ZooKeeperError.NoChildrenForEphemerals,
        [CommandStatus.InvalidAcl] = ZooKeeperError.InvalidAcl,
        [CommandStatus.InvalidPath] = ZooKeeperError.BadArguments,
        [CommandStatus.InvalidNodeLifetime] = ZooKeeperError.BadArguments,
        [CommandStatus.NodeDataTooLarge] = ZooKeeperError.BadArguments,
        [CommandStatus.NodeIsBuiltIn] = ZooKeeperError.BadArguments,
        // Clients from before ZooKeeper 3.7 do not know QuotaExceeded, and would lose the session with all its nodes.
        [CommandStatus.TooManyEphemerals] = ZooKeeperError.BadArguments,
        [CommandStatus.QuotaExceeded] = ZooKeeperError.QuotaExceeded,
    };

    /// <exception cref="DisconnectException">
    /// The status means that the connection can no longer use its session.
    /// </exception>
    public static ZooKeeperError FromStatus(CommandStatus status) =>
        ErrorsByStatus.TryGetValue(status, out var error) ? error : throw new DisconnectException(status);
}
