using System.Runtime.CompilerServices;
using Ordo.Client;
using Ordo.Server.Runtime;

namespace Ordo.Server.Embedded;

/// <summary>
/// <see cref="IOrdoClient"/> over a member in the same process, without a socket: all is told as over the network.
/// </summary>
internal sealed class MemberClient(IMember member, Func<TimeSpan> timeout, TimeProvider time)
    : IOrdoClient,
        IReplicaOwner,
        IDisposable
{
    private readonly MemberCalls _calls = new(member, timeout, time);

    public ReplicaRegistry Replicas => _calls.Replicas;

    /// <summary>Creates a client whose replicas checkpoint early and stop if their state cannot be saved.</summary>
    public static MemberClient ForTests(IMember member, TimeSpan timeout) =>
        new(member, () => timeout, TimeProvider.System) { Replicas = { IsUnderTest = true } };

    public ISequence Sequence(string name, bool mustExist = false)
    {
        _calls.ThrowIfClosed();
        Limits.CheckName(name);
        return new MemberSequence(_calls, name, mustExist);
    }

    public async IAsyncEnumerable<SequenceInfo> ListSequencesAsync(
        ReadLevel read = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        _calls.ThrowIfClosed();
        var after = "";
        while (true)
        {
            var from = after;
            var page = await _calls.ReadAsync(
                state => state.Sequences.List(from, Limits.ListPage),
                read,
                cancellationToken
            );
            foreach (var sequence in page)
            {
                yield return Shown.Of(sequence);
                after = sequence.Name;
            }

            if (page.Count < Limits.ListPage)
            {
                yield break;
            }
        }
    }

    public ITopic Topic(string name, bool mustExist = false)
    {
        _calls.ThrowIfClosed();
        Limits.CheckName(name, "topic");
        return new MemberTopic(_calls, name, mustExist);
    }

    public async IAsyncEnumerable<TopicInfo> ListTopicsAsync(
        ReadLevel read = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        _calls.ThrowIfClosed();
        IReadOnlyList<StateMachine.TopicView> page = [];
        do
        {
            var after = page.Count == 0 ? "" : page[^1].Name;
            page = await _calls.ReadAsync(state => state.Topics.List(after, Limits.ListPage), read, cancellationToken);
            foreach (var topic in page)
            {
                yield return Shown.Of(topic);
            }
        } while (page.Count == Limits.ListPage);
    }

    public async Task<ClusterInfo> DescribeClusterAsync(CancellationToken cancellationToken = default)
    {
        _calls.ThrowIfClosed();
        var cluster = await member.DescribeAsync().WaitAsync(cancellationToken)
            ?? throw new OrdoNotDoneException("The member in this process is not started. Start the host first.");
        return new ClusterInfo(cluster.Id, cluster.Leader, cluster.Term, member.Id, [.. cluster.Members.Select(Of)]);

        static ClusterMember Of(MemberRow row) => new(row.Id, row.Role, row.Voter, row.Applied, row.Address);
    }

    /// <summary>Refuses new calls; the member goes on, as it belongs to its host.</summary>
    public void Dispose() => _calls.Close();

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }
}
