using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>The context in which a command is executed.</summary>
/// <param name="LogPosition">The command's position among all applied commands.</param>
/// <param name="ClusterTimeMs">The cluster time, in Unix milliseconds. Use it for everything that expires.</param>
/// <param name="User">
/// The user who sent the command. Null for commands that a member sends itself, and in a cluster without users.
/// </param>
internal readonly record struct CommandContext(ulong LogPosition, long ClusterTimeMs, AccessUser? User = null)
{
    /// <summary>
    /// The wall clock of the member that received the request, in Unix milliseconds. This clock can be wrong and can go
    /// backward, so never use it for expiry.
    /// </summary>
    public long WallClockMs { get; init; }

    /// <summary>The later of the two clocks, for a time that must never be too early.</summary>
    /// <remarks>
    /// The cluster time is that of the backup during a restore, and it stays behind after it has paused in an outage.
    /// </remarks>
    public long LatestTimeMs => Math.Max(ClusterTimeMs, WallClockMs);

    /// <summary>How the sender was authenticated. Permissions come from <see cref="User"/>.</summary>
    public Principal Sender { get; init; }

    /// <summary>The name of the sender in an audit record.</summary>
    public string SenderName =>
        User?.Name ?? (Sender == Principal.Anonymous ? AuditRules.AnonymousUser : AuditRules.SystemUser);

    /// <summary>The list that receives the events, or null to discard them.</summary>
    public List<StateEvent>? Events { private get; init; }

    /// <summary>
    /// The ID of the user who sent the command, or 0 if there is none. Records that the command creates count against
    /// this user's quota.
    /// </summary>
    public ulong OwnerUserId => User?.Id ?? 0;

    /// <summary>Returns whether the command may create or reconfigure the resource with this name.</summary>
    public bool HasAdminPermissionOn(string name) => User is null || User.HasPermission(Permission.Admin, name);

    /// <summary>
    /// Reports a change that the command has made. The event is stamped with the command's <see cref="LogPosition"/>.
    /// </summary>
    public void Emit(StateEvent stateEvent)
    {
        stateEvent.Position = LogPosition;
        Events?.Add(stateEvent);
    }
}
