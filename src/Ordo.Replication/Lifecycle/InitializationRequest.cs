using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>A request to create a cluster from the configured members.</summary>
/// <param name="AttemptId">
/// An ID that a client repeats when it retries. A retry of the attempt that proposed the cluster succeeds.
/// </param>
/// <param name="Deadline">The time at which the member stops waiting for the other members.</param>
/// <param name="OnCompleted">Receives the result once. It must not call the <see cref="LifecycleMachine"/>.</param>
public sealed record InitializationRequest(Guid AttemptId, Instant Deadline, Action<InitializationResult> OnCompleted);

public enum InitializationOutcome
{
    /// <summary>This attempt, or a concurrent one, has created the cluster.</summary>
    Initialized,

    /// <summary>The member that received the request already belongs to a cluster.</summary>
    AlreadyInitialized,

    /// <summary>Creating a cluster is not safe, or the settings conflict. An operator must act first.</summary>
    Refused,

    /// <summary>A member or the external log was not available in time. The request can be repeated.</summary>
    Unavailable,

    /// <summary>The request may have created the cluster, which does not serve yet. It can be repeated.</summary>
    OutcomeUnknown,
}

/// <summary>The result of an <see cref="InitializationRequest"/>.</summary>
/// <param name="Outcome">How the request ended.</param>
/// <param name="Message">The explanation for the operator.</param>
/// <param name="ClusterId">The ID of the new or existing cluster. It is empty if no cluster is known.</param>
public sealed record InitializationResult(InitializationOutcome Outcome, string Message, Guid ClusterId = default);

/// <summary>A cluster that may be created once all of the listed data directories have accepted it.</summary>
/// <param name="ClusterId">The random ID of the cluster.</param>
/// <param name="AttemptId">The <see cref="InitializationRequest.AttemptId"/> that made the proposal.</param>
/// <param name="DirectoryIds">The data directory of each member.</param>
public sealed record ClusterProposal(Guid ClusterId, Guid AttemptId, IReadOnlyDictionary<MemberId, Guid> DirectoryIds)
{
    /// <inheritdoc cref="ClusterConfiguration.AdminTokenHash"/>
    public string AdminTokenHash { get; init; } = "";

    /// <inheritdoc cref="ClusterConfiguration.InitialFeatureLevel"/>
    public int InitialFeatureLevel { get; init; } = OrdoModules.MaxFeatureLevel;

    public bool ListsExactly(IReadOnlyDictionary<MemberId, Guid> directoryIds) =>
        DirectoryIds.ToHashSet().SetEquals(directoryIds);

    // The compiler-generated Equals would compare the dictionaries by reference.
    public bool Equals(ClusterProposal? other) =>
        other is not null
        && ClusterId == other.ClusterId
        && AttemptId == other.AttemptId
        && AdminTokenHash == other.AdminTokenHash
        && InitialFeatureLevel == other.InitialFeatureLevel
        && ListsExactly(other.DirectoryIds);

    public override int GetHashCode() => ClusterId.GetHashCode();
}

/// <summary>What a member without a cluster reports to the member that coordinates an initialization.</summary>
/// <param name="Settings">A description of the settings that must be the same on all members.</param>
/// <param name="AdminTokenHash">The hash of the member's admin token, or empty if it has none.</param>
/// <param name="AcceptedProposal">The proposal that the directory has durably accepted, or null.</param>
/// <param name="Refusal">Why the member refuses to create a cluster, or null.</param>
/// <param name="WaitReason">Why the member cannot participate yet, or null.</param>
public sealed record InitializationReport(
    string Settings,
    string AdminTokenHash = "",
    ClusterProposal? AcceptedProposal = null,
    string? Refusal = null,
    string? WaitReason = null
);

/// <summary>What a member without a cluster has found in an external log, such as a key prefix in etcd.</summary>
public abstract record ExternalLogState
{
    private ExternalLogState() { }

    /// <summary>A cluster can be created here.</summary>
    /// <param name="Location">A description that is equal on two members only if they use the same log.</param>
    public sealed record Empty(string Location) : ExternalLogState;

    /// <summary>The log belongs to a cluster.</summary>
    public sealed record InUse(Guid ClusterId) : ExternalLogState;

    /// <summary>The log is not empty, but holds no cluster that this version can use.</summary>
    public sealed record Occupied(string Reason) : ExternalLogState;

    /// <summary>The log could not be read.</summary>
    public sealed record Unavailable(string Reason) : ExternalLogState;
}
