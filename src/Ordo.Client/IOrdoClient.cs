namespace Ordo.Client;

/// <summary>A cluster as a program uses it.</summary>
/// <remarks>
/// One instance serves a whole process: it is safe for any number of threads, and callers that ask at the same time
/// share its connection. It has no state of the cluster's, so that a test can stand in for it.
/// </remarks>
public interface IOrdoClient : IAsyncDisposable
{
    /// <summary>A sequence by its name; nothing is asked of the cluster.</summary>
    /// <remarks>The sequence need not exist: its first <c>NextAsync</c> creates it with start 1 and step 1.</remarks>
    /// <param name="name">1 to 200 characters out of <c>A-Z a-z 0-9 . _ : -</c>.</param>
    /// <param name="mustExist">
    /// Whether <c>NextAsync</c> of an unknown sequence is refused instead of creating it.
    /// </param>
    /// <exception cref="ArgumentException">That is no name of a sequence.</exception>
    ISequence GetSequence(string name, bool mustExist = false);

    /// <summary>All sequences in the ordinal order of their names.</summary>
    /// <remarks>They are read in pages: one that is created or removed meanwhile may be there or not.</remarks>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    IAsyncEnumerable<SequenceInfo> ListSequencesAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>A topic by its name; nothing is asked of the cluster.</summary>
    /// <remarks>The topic need not exist: its first message creates it.</remarks>
    /// <param name="name">1 to 200 characters out of <c>A-Z a-z 0-9 . _ : -</c>.</param>
    /// <param name="mustExist">
    /// Whether an unknown topic is an error. By default, publishing creates the topic and reading waits for it.
    /// </param>
    /// <exception cref="ArgumentException">That is no name of a topic.</exception>
    ITopic GetTopic(string name, bool mustExist = false);

    /// <summary>
    /// All topics in the ordinal order of their names, read in pages as <see cref="ListSequencesAsync"/> reads.
    /// </summary>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    IAsyncEnumerable<TopicInfo> ListTopicsAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>The members and who leads, as the member that answers sees it.</summary>
    /// <remarks>
    /// It answers without a leader, too, and while its cluster is being formed, without a <see cref="ClusterInfo.Id"/>.
    /// </remarks>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task<ClusterInfo> DescribeClusterAsync(CancellationToken cancellationToken = default);
}

/// <summary>A cluster as one of its members sees it.</summary>
/// <param name="Id">The cluster's id, made once when it was formed; null while it is not formed.</param>
/// <param name="LeaderId">The number of the leader; null when none is known.</param>
/// <param name="Term">The term the leader was elected in.</param>
/// <param name="RespondingMemberId">The member that answered.</param>
/// <param name="Members">All members by number.</param>
public sealed record ClusterInfo(
    Guid? Id,
    int? LeaderId,
    long Term,
    int RespondingMemberId,
    IReadOnlyList<ClusterMember> Members
);

/// <summary>One member of a cluster.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Role"><c>leader</c>, <c>follower</c>, <c>candidate</c>, <c>joining</c> or <c>unreachable</c>.</param>
/// <param name="IsVoter">Whether it has a vote.</param>
/// <param name="AppliedIndex">The last log entry that its state has applied, as far as the answering member knows.</param>
/// <param name="Address">Host and port of its API.</param>
public sealed record ClusterMember(int Id, string Role, bool IsVoter, long AppliedIndex, string Address);
