using System.Runtime.CompilerServices;
using Ordo.Client;
using Ordo.Server.Runtime;

namespace Ordo.Server.Embedded;

/// <summary>
/// <see cref="IOrdoClient"/> over a member in the same process, without a socket: all is told as over the network.
/// </summary>
internal sealed class InProcessClient(IInProcessMember member, Func<TimeSpan> timeout, TimeProvider time)
    : IOrdoClient,
        IReplicaHealthTrackerProvider,
        IDisposable
{
    private readonly InProcessInvoker _invoker = new(member, timeout, time);

    public ReplicaHealthTracker ReplicaHealth => _invoker.Replicas;

    /// <summary>Creates a client whose replicas checkpoint early and stop if their state cannot be saved.</summary>
    public static InProcessClient ForTests(IInProcessMember member, TimeSpan timeout) =>
        new(member, () => timeout, TimeProvider.System) { ReplicaHealth = { IsUnderTest = true } };

    public ISequence GetSequence(string name, bool mustExist = false)
    {
        _invoker.ThrowIfClosed();
        ClientLimits.CheckName(name);
        return new InProcessSequence(_invoker, name, mustExist);
    }

    public async IAsyncEnumerable<SequenceInfo> ListSequencesAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        _invoker.ThrowIfClosed();
        var after = "";
        while (true)
        {
            var from = after;
            var page = await _invoker.ReadStateAsync(
                state => state.Sequences.List(from, ClientLimits.ListPageSize),
                readLevel,
                cancellationToken
            );
            foreach (var sequence in page)
            {
                yield return ClientModelMapper.ToSequenceInfo(sequence);
                after = sequence.Name;
            }

            if (page.Count < ClientLimits.ListPageSize)
            {
                yield break;
            }
        }
    }

    public ITopic GetTopic(string name, bool mustExist = false)
    {
        _invoker.ThrowIfClosed();
        ClientLimits.CheckName(name, "topic");
        return new InProcessTopic(_invoker, name, mustExist);
    }

    public async IAsyncEnumerable<TopicInfo> ListTopicsAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        _invoker.ThrowIfClosed();
        IReadOnlyList<StateMachine.TopicDescription> page = [];
        do
        {
            var after = page.Count == 0 ? "" : page[^1].Name;
            page = await _invoker.ReadStateAsync(
                state => state.Topics.List(after, ClientLimits.ListPageSize),
                readLevel,
                cancellationToken
            );
            foreach (var topic in page)
            {
                yield return ClientModelMapper.ToTopicInfo(topic);
            }
        } while (page.Count == ClientLimits.ListPageSize);
    }

    public async Task<ClusterInfo> DescribeClusterAsync(CancellationToken cancellationToken = default)
    {
        _invoker.ThrowIfClosed();
        var cluster = await member.GetClusterStatusAsync().WaitAsync(cancellationToken)
            ?? throw new OrdoUnavailableException("The member in this process is not started. Start the host first.");
        return new ClusterInfo(
            cluster.Id,
            cluster.LeaderId,
            cluster.Term,
            member.Id,
            [.. cluster.Members.Select(ToClusterMember)]
        );

        static ClusterMember ToClusterMember(ClusterMemberInfo row) =>
            new(row.Id, row.Role, row.IsVoter, row.AppliedIndex, row.ApiAddress);
    }

    /// <summary>Refuses new calls; the member goes on, as it belongs to its host.</summary>
    public void Dispose() => _invoker.Close();

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }
}
