using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>A cluster configuration that this member proposes. It answers the operator's request once.</summary>
/// <remarks>
/// With etcd, the configuration is submitted as a command, and this object is that command's callback. If the command
/// succeeds, the member adopts the configuration and ends the proposal before the callback runs. The callback therefore
/// only has to report failures, which is why <see cref="OnCompleted"/> always fails the request.
/// </remarks>
/// <param name="request">The operator's request, or null for an automatic change.</param>
public sealed class ConfigurationProposal(
    ClusterConfiguration previous,
    ClusterConfiguration configuration,
    MembershipChangeInput? request
) : ICommandCallback
{
    internal static readonly Failure PermissionLost = new(
        FailureKind.Rejected,
        "The user who sent the request no longer has the admin permission. Nothing was changed."
    );

    private static readonly Failure Superseded = new(
        FailureKind.Unavailable,
        "Another membership change took effect first, so this one was not made. Retry after a moment."
    );

    private static readonly Failure Interrupted = new(
        FailureKind.OutcomeUnknown,
        "The membership change was interrupted, so its outcome is unknown. Check 'ordo cluster status'."
    );

    public ClusterConfiguration Configuration => configuration;

    public Principal Principal => request?.Principal ?? Principal.System;

    internal bool IsPending { get; private set; } = true;

    public void OnCompleted(in CommandResult result, ulong position) =>
        End()?.OnFailed(result.Status == CommandStatus.ConfigurationMismatch ? Superseded : PermissionLost);

    public void OnFailed(in Failure failure) =>
        End()?.OnFailed(failure.Kind == FailureKind.OutcomeUnknown ? Interrupted : failure);

    /// <summary>Returns the audit record of the change, or null if it changes no member.</summary>
    internal AuditRecord? Describe(OrdoState state, long wallClockMs)
    {
        // A proposal changes at most one member.
        var before = previous.Members.Except(configuration.Members).SingleOrDefault();
        var after = configuration.Members.Except(previous.Members).SingleOrDefault();
        if ((after ?? before) is not { } member)
        {
            return null;
        }

        var action = (before, after) switch
        {
            (null, _) => "member.add",
            (_, null) => "member.remove",
            (_, { IsWaitingToJoin: true }) => "member.replace",
            ({ IsVoter: false }, { IsVoter: true }) => "member.promote",
            _ => "member.update",
        };
        var role = ("role", member.IsVoter ? "voter" : "learner");
        (string, string)[] details = member.PeerAddress.Length > 0 ? [("address", member.PeerAddress), role] : [role];
        var nameWithoutUser = Principal == Principal.Anonymous ? AuditRules.AnonymousUser : AuditRules.SystemUser;
        return new AuditRecord(action, member.Id.ToString(), details)
        {
            User = state.FindUser(Principal)?.Name ?? nameWithoutUser,
            Subject = Principal.Subject,
            TimeMs = Math.Clamp(wallClockMs, 0, CommandCodec.MaxUnixTimeMs),
        };
    }

    /// <summary>Ends the proposal, because the member has applied its version or a later one.</summary>
    internal void OnConfigurationApplied(ClusterConfiguration applied, ulong position, MemberEffects effects)
    {
        if (End() is not { } callback)
        {
            return;
        }

        if (applied == configuration)
        {
            effects.CommandResults.Add((callback, CommandResult.Ok(), position));
        }
        else
        {
            // Another configuration was applied. If it has the proposed version, a concurrent change has won. If it has
            // a later version, this member has skipped versions through a snapshot or a handshake. The skipped version
            // may or may not have been this proposal, so the outcome is unknown.
            var hasSkippedVersion = applied.Version > configuration.Version;
            effects.CommandFailures.Add((callback, hasSkippedVersion ? Interrupted : Superseded));
        }
    }

    /// <summary>Stops waiting for the configuration, which may still take effect.</summary>
    internal void Abandon(MemberEffects effects)
    {
        if (End() is { } callback)
        {
            effects.CommandFailures.Add((callback, Interrupted));
        }
    }

    /// <summary>Ends the proposal, and returns the callback that still needs an answer, if any.</summary>
    private ICommandCallback? End()
    {
        var callback = IsPending ? request?.Callback : null;
        IsPending = false;
        return callback;
    }
}
