using System.Text;
using Ordo.Primitives;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Traces;

/// <summary>
/// Records one line for each effect of each step, in the order in which a driver must carry out the effects.
/// </summary>
internal sealed class TraceRecorder : IStepObserver
{
    private readonly StringBuilder _traceText = new();
    private readonly Dictionary<MemberId, (RaftRole Role, Term Term, MemberId Leader)> _lastRoleByMember = [];

    /// <summary>Whether recording is paused.</summary>
    public bool IsMuted { get; set; }

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        WriteRoleIfChanged(member);
        foreach (var (to, message) in effects.MessagesToSend)
        {
            var cutSuffix = cluster.IsLinkCut(member.Id, to) ? "   (cut)" : "";
            Write($"{member.Id}->{to} {TraceFormatter.Format((RaftMessage)message)}{cutSuffix}");
        }

        if (effects.BatchToPersist is { } batch)
        {
            Write($"{member.Id} {TraceFormatter.Format(batch)}");
        }

        foreach (var entry in effects.CommittedEntries)
        {
            Write($"{member.Id} applies {TraceFormatter.Format(entry)}");
        }

        WriteReadBarrierOutcomes(member, effects);
        foreach (var read in effects.EntriesToRead)
        {
            Write($"{member.Id} reads {read.First}..{read.Last} for {read.To}");
        }
    }

    public void OnMemberRestarted(RaftTestMember member) => _lastRoleByMember.Remove(member.Id);

    /// <summary>Clears the last known roles when a script creates a new cluster.</summary>
    public void ClearRecordedRoles() => _lastRoleByMember.Clear();

    public void Write(string line)
    {
        if (!IsMuted)
        {
            _traceText.Append(line).Append('\n');
        }
    }

    /// <summary>Returns the text that was written since the last call, or <c>ok</c> if nothing was written.</summary>
    public string DrainText()
    {
        var text = _traceText.Length == 0 ? "ok\n" : _traceText.ToString();
        _traceText.Clear();
        return text;
    }

    private void WriteRoleIfChanged(RaftTestMember member)
    {
        var machine = member.RaftMachine;
        var current = (machine.Role, machine.Term, machine.Leader);
        if (!_lastRoleByMember.TryGetValue(member.Id, out var previous))
        {
            previous = (RaftRole.Follower, machine.Term, MemberId.None);
        }

        _lastRoleByMember[member.Id] = current;
        if (current != previous)
        {
            var leaderSuffix = machine.Role == RaftRole.Follower ? $" of {TraceFormatter.Format(machine.Leader)}" : "";
            Write($"{member.Id} is {TraceFormatter.Format(machine.Role)}{leaderSuffix} in term {machine.Term}");
        }
    }

    private void WriteReadBarrierOutcomes(RaftTestMember member, RaftEffects effects)
    {
        foreach (var (barrierId, index) in effects.CompletedReadBarriers)
        {
            Write($"{member.Id} barrier #{barrierId} completes at {index}");
        }

        foreach (var barrierId in effects.FailedReadBarriers)
        {
            Write($"{member.Id} barrier #{barrierId} fails");
        }
    }
}
