using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>One round of an initialization. It collects every member's answer and decides the next step.</summary>
/// <remarks>
/// <para>
/// Initialization is a two-phase commit, which any member can coordinate. The first round only asks each member for its
/// state, and writes nothing. The next rounds offer a <see cref="ClusterProposal"/>, first to the member with the
/// lowest number and then to all. If two coordinators run at once, that first member accepts only one of their
/// proposals, and both continue with that one. The coordinator commits when a round shows that all members have
/// accepted the proposal.
/// </para>
/// <para>
/// A directory never accepts a second proposal, so two initialized clusters never share a directory. The coordinator
/// remembers nothing from earlier rounds, and decides only by the current answers. If an initialization is interrupted,
/// a repeated request therefore finds the accepted proposal and completes it.
/// </para>
/// </remarks>
internal sealed class InitializationRound(IReadOnlyList<LifecycleEffect.ProbePeer> probes)
{
    private const string ConnectionAdvice =
        "Check that each member runs at its address, and that no firewall blocks its peer port (usually 7412).";

    private readonly List<LifecycleEffect.ProbePeer> _pendingProbes = [.. probes];
    private readonly List<Handshake> _replies = [];
    private readonly List<string> _errors = [];

    public bool IsComplete => _pendingProbes.Count == 0;

    /// <summary>Names the members that have not answered, and says what to check.</summary>
    public IEnumerable<string> MissingAnswers =>
        _errors
            .Concat(_pendingProbes.Select(probe => $"Member {probe.Peer} has not answered."))
            .Order(StringComparer.Ordinal)
            .Concat(_errors.Count + _pendingProbes.Count > 0 ? [ConnectionAdvice] : []);

    /// <summary>
    /// Whether this round waits for the reply to this probe. Probes are compared by reference, so that a late reply to
    /// an equal probe of an earlier round is ignored.
    /// </summary>
    public bool IsWaitingFor(LifecycleEffect.ProbePeer probe) =>
        _pendingProbes.Exists(pending => ReferenceEquals(pending, probe));

    public void OnReply(LifecycleEffect.ProbePeer probe, Handshake reply)
    {
        _pendingProbes.Remove(probe);
        _replies.Add(reply);
    }

    public void OnError(LifecycleEffect.ProbePeer probe, string error)
    {
        _pendingProbes.Remove(probe);
        _errors.Add(error);
    }

    /// <param name="own">The current handshake of the coordinator, which belongs to no cluster.</param>
    /// <param name="attemptId">The attempt that this round belongs to.</param>
    /// <param name="newClusterId">Creates the ID for a new proposal.</param>
    public InitializationStep Decide(Handshake own, Guid attemptId, Func<Guid> newClusterId)
    {
        List<Handshake> answers = [.. _replies.Append(own).OrderBy(answer => answer.From.Value)];
        var ownReport = own.InitializationReport!;
        if (answers.Find(answer => answer.SenderConfiguration is not null) is { } joined)
        {
            var clusterId = joined.SenderConfiguration!.ClusterId;
            return clusterId == ownReport.AcceptedProposal?.ClusterId
                ? new InitializationStep.Wait($"Member {own.From} has not joined the new cluster {clusterId} yet.")
                : new InitializationStep.Refuse($"Member {joined.From} is already initialized. {ownReport.Refusal}");
        }

        var reports = answers.ConvertAll(answer => answer.InitializationReport!);
        if (reports.Find(report => report.Refusal is not null) is { } refusing)
        {
            return new InitializationStep.Refuse(refusing.Refusal!);
        }

        List<string> waitReasons = [.. MissingAnswers, .. reports.Select(report => report.WaitReason).OfType<string>()];
        if (waitReasons.Count > 0)
        {
            return new InitializationStep.Wait(string.Join(' ', waitReasons));
        }

        if (
            answers.Select(answer => FindSettingsConflict(own, answer)).OfType<string>().FirstOrDefault() is
            { } conflict
        )
        {
            return new InitializationStep.Refuse(conflict);
        }

        var directoryIds = answers.ToDictionary(answer => answer.From, answer => answer.DirectoryId);
        List<ClusterProposal> accepted =
        [
            .. reports.Select(report => report.AcceptedProposal).OfType<ClusterProposal>(),
        ];
        if (accepted.Count == 0)
        {
            return new InitializationStep.Offer(
                new ClusterProposal(newClusterId(), attemptId, directoryIds)
                {
                    AdminTokenHash = ownReport.AdminTokenHash,
                    InitialFeatureLevel = answers.Min(answer => answer.MaxFeatureLevel),
                },
                [answers[0].From]
            );
        }

        var proposal = accepted[0];
        if (!proposal.ListsExactly(directoryIds) || accepted.Exists(other => other != proposal))
        {
            var changed = proposal
                .DirectoryIds.Except(directoryIds)
                .Select(entry => $"The original directory of member {entry.Key} is missing. ");
            return new InitializationStep.Refuse(
                "An earlier initialization began with other members or data directories, and its cluster may have "
                    + $"issued numbers. {string.Concat(changed)}Put the original directories back and repeat the "
                    + "command."
            );
        }

        if (proposal.AdminTokenHash != ownReport.AdminTokenHash)
        {
            return new InitializationStep.Refuse(
                "An earlier initialization began with another access:adminToken setting. Restart the members with "
                    + "that setting, and repeat the command."
            );
        }

        return accepted.Count == answers.Count
            ? new InitializationStep.Commit(proposal)
            : new InitializationStep.Offer(proposal, directoryIds.Keys);
    }

    private static string? FindSettingsConflict(Handshake own, Handshake peer)
    {
        var ownReport = own.InitializationReport!;
        var peerReport = peer.InitializationReport!;
        if (peerReport.Settings != ownReport.Settings)
        {
            return $"Member {own.From} has {ownReport.Settings}, but member {peer.From} has {peerReport.Settings}. "
                + "Restart the members with the same settings.";
        }

        // Only the coordinator checks the caller's admin token. If the tokens could differ, a caller could go to a
        // member that has no token, and initialize the members that do require one.
        return peerReport.AdminTokenHash != ownReport.AdminTokenHash
            ? $"Members {own.From} and {peer.From} have different admin tokens, or only one of them has a token. "
                + "Restart the members with the same access:adminToken setting."
            : null;
    }
}

/// <summary>What the coordinator does after an <see cref="InitializationRound"/>.</summary>
internal abstract record InitializationStep
{
    private InitializationStep() { }

    /// <summary>Survey the members again after a delay.</summary>
    public sealed record Wait(string Reason) : InitializationStep;

    /// <summary>Start a round that asks the recipients to accept the proposal.</summary>
    public sealed record Offer(ClusterProposal Proposal, IReadOnlyCollection<MemberId> Recipients) : InitializationStep;

    public sealed record Commit(ClusterProposal Proposal) : InitializationStep;

    public sealed record Refuse(string Reason) : InitializationStep;
}
