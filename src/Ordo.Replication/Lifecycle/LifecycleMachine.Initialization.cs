using Ordo.Primitives;

namespace Ordo.Replication;

// This part of the class carries out the steps of an initialization. InitializationRound decides them.
public sealed partial class LifecycleMachine
{
    /// <summary>How many initialization requests one member coordinates at the same time.</summary>
    public const int MaxPendingInitializations = 16;

    private static readonly TimeSpan SurveyInterval = TimeSpan.FromMilliseconds(100);

    private readonly List<PendingInitialization> _initializations = [];

    /// <summary>The latest state of the external log. It is null if the log is stored locally.</summary>
    private ExternalLogState? _externalLog;
    private bool _isListeningForCluster;

    /// <summary>Creates a cluster from the configured members, with this member as the coordinator.</summary>
    public void Initialize(InitializationRequest request, Instant now)
    {
        if (IsShuttingDown)
        {
            request.OnCompleted(new(InitializationOutcome.Unavailable, Member.StoppingMessage));
        }
        else if (_joinMachine.Identity.Configuration is not null)
        {
            request.OnCompleted(
                DescribeOwnCluster(isNew: _joinMachine.Identity.AcceptedProposal?.AttemptId == request.AttemptId)
            );
        }
        else if (_initializations.Count == MaxPendingInitializations)
        {
            request.OnCompleted(
                new(InitializationOutcome.Unavailable, "Too many initializations are in progress. Retry later.")
            );
        }
        else
        {
            _initializations.Add(new PendingInitialization(request));
            StartRound(_initializations[^1], offer: null, now);
        }
    }

    /// <summary>Abandons a request without a result. The member takes no further step for it.</summary>
    public void CancelInitialization(InitializationRequest request) =>
        _initializations.RemoveAll(pending => ReferenceEquals(pending.Request, request));

    /// <summary>Reports the peer's reply to a probe, or the error if there is no reply.</summary>
    public void OnProbeCompleted(LifecycleEffect.ProbePeer probe, Handshake? reply, string? error, Instant now)
    {
        if (_initializations.Find(pending => pending.Round.IsWaitingFor(probe)) is not { } initialization)
        {
            return;
        }

        if (
            reply?.From.Value == probe.Peer.Value
            && reply is not { SenderConfiguration: null, InitializationReport: null }
        )
        {
            initialization.Round.OnReply(probe, reply);
            UpdateJoinState(now, () => _joinMachine.HandleHandshake(reply));
        }
        else
        {
            var address = Options.Members.First(member => member.Id == probe.Peer).PeerAddress;
            var reason = reply is null ? error : $"an unexpected reply came from member {reply.From}.";
            initialization.Round.OnError(probe, $"Member {probe.Peer} did not answer at {address}: {reason}");
        }

        FinishRoundIfComplete(initialization, now);
    }

    /// <summary>Reports the state of the external log. The host polls it while the directory has no cluster.</summary>
    public void OnExternalLogRead(ExternalLogState state, Instant now)
    {
        if (_joinMachine.Identity is not { Configuration: null } identity)
        {
            return;
        }

        _externalLog = state;
        if (state is ExternalLogState.InUse log && log.ClusterId == identity.AcceptedProposal?.ClusterId)
        {
            JoinNewCluster(identity.AcceptedProposal, now);
        }

        _status = CreateStatus();
    }

    private void TickInitializations(Instant now)
    {
        while (_initializations.Find(pending => pending.NextTickAt <= now) is { } initialization)
        {
            if (now < initialization.Request.Deadline)
            {
                StartRound(initialization, offer: null, now);
            }
            else
            {
                var reason = initialization.WaitReason ?? string.Join(' ', initialization.Round.MissingAnswers);
                Complete(initialization, new(InitializationOutcome.Unavailable, reason));
            }
        }
    }

    private void StartRound(PendingInitialization initialization, InitializationStep.Offer? offer, Instant now)
    {
        AcceptProposal(GetProposalFor(_self.Id), now);
        var request = CreateHandshake(MemberId.None);
        var probes = MemberIds
            .FindAll(member => member != _self.Id)
            .ConvertAll(peer => new LifecycleEffect.ProbePeer(
                peer,
                request with
                {
                    OfferedProposal = GetProposalFor(peer),
                }
            ));
        initialization.Round = new InitializationRound(probes);
        initialization.NextTickAt = initialization.Request.Deadline;
        probes.ForEach(Effects.Enqueue);
        FinishRoundIfComplete(initialization, now);

        ClusterProposal? GetProposalFor(MemberId member) =>
            offer is not null && offer.Recipients.Contains(member) ? offer.Proposal : null;
    }

    private void FinishRoundIfComplete(PendingInitialization initialization, Instant now)
    {
        if (!initialization.Round.IsComplete || !_initializations.Contains(initialization))
        {
            return;
        }

        var own = CreateHandshake(MemberId.None);
        switch (initialization.Round.Decide(own, initialization.Request.AttemptId, _environment.NewGuid))
        {
            case InitializationStep.Wait wait:
                initialization.WaitForNextSurvey(wait.Reason, now);
                break;
            case InitializationStep.Offer offer:
                initialization.WaitReason = null;
                StartRound(initialization, offer, now);
                break;
            case InitializationStep.Commit { Proposal: var proposal } when _externalLog is null:
                JoinNewCluster(proposal, now);
                break;
            case InitializationStep.Commit commit:
                initialization.HasRequestedExternalLog = true;
                Effects.Enqueue(new LifecycleEffect.CreateExternalLog(commit.Proposal));
                initialization.WaitForNextSurvey(
                    $"{Options.LogBackend.Name} has not confirmed the new cluster. See the member's log.",
                    now
                );
                break;
            case InitializationStep.Refuse refusal:
                Complete(initialization, new(InitializationOutcome.Refused, refusal.Reason));
                break;
        }
    }

    private void JoinNewCluster(ClusterProposal proposal, Instant now)
    {
        var configuration = ClusterConfiguration.CreateInitial(proposal.ClusterId, proposal.DirectoryIds) with
        {
            RequiresPeerTls = Options.SupportsPeerTls,
            AdminTokenHash = proposal.AdminTokenHash,
            InitialFeatureLevel = proposal.InitialFeatureLevel,
            LogBackendName = Options.LogBackend.Name,
        };
        UpdateJoinState(now, () => _joinMachine.JoinCluster(configuration));
        if (!IsClosedToPeers)
        {
            // The peers have accepted the proposal, but do not know yet that the cluster was created. They learn it
            // from the configuration in this member's handshake, so connect to them again.
            Effects.Enqueue(new LifecycleEffect.ReconnectToPeers(ClosesInboundConnections: false));
        }
    }

    private void AcceptProposal(ClusterProposal? offered, Instant now)
    {
        if (offered is not null && CreateInitializationReport() is { Refusal: null, WaitReason: null })
        {
            UpdateJoinState(now, () => _joinMachine.AcceptProposal(offered));
        }
    }

    /// <summary>Reports what is durable in the directory. Returns null if the directory belongs to a cluster.</summary>
    private InitializationReport? CreateInitializationReport()
    {
        if (_directory.Identity is not { Configuration: null } identity)
        {
            return null;
        }

        var report = new InitializationReport(
            _messages.DescribeSharedSettings(_externalLog),
            Options.AdminTokenHash,
            identity.AcceptedProposal,
            ExposureRule.FindRefusal(_self.Id.Value, Options.Exposure, hasUsers: false)
        );
        return _externalLog switch
        {
            _ when identity.DiscoveredClusterId != Guid.Empty => report with
            {
                Refusal = _messages.DescribeContact(identity.DiscoveredClusterId),
            },
            _ when IsShuttingDown => report with { WaitReason = $"Member {_self.Id} is stopping." },
            ExternalLogState.InUse log => report with { Refusal = _messages.DescribeLogInUse(log.ClusterId) },
            ExternalLogState.Occupied log => report with { Refusal = log.Reason },
            ExternalLogState.Unavailable log => report with
            {
                WaitReason = $"Member {_self.Id} is waiting for its log. {log.Reason}",
            },
            _ when _isListeningForCluster => report with
            {
                WaitReason = $"Member {_self.Id} is listening for an existing cluster.",
            },
            _ => report,
        };
    }

    private InitializationResult DescribeOwnCluster(bool isNew)
    {
        var clusterId = _joinMachine.Identity.Configuration!.ClusterId;
        return isNew
            ? new(InitializationOutcome.Initialized, $"Initialized cluster {clusterId}.", clusterId)
            : new(
                InitializationOutcome.AlreadyInitialized,
                $"Cluster {clusterId} is already initialized, so nothing was changed. See 'ordo cluster status'.",
                clusterId
            );
    }

    private void CompleteInitializations(InitializationResult result)
    {
        while (_initializations.Count > 0)
        {
            Complete(_initializations[0], result);
        }
    }

    private void Complete(PendingInitialization initialization, InitializationResult result)
    {
        if (result.Outcome == InitializationOutcome.Unavailable && initialization.HasRequestedExternalLog)
        {
            result = result with { Outcome = InitializationOutcome.OutcomeUnknown };
        }

        _initializations.Remove(initialization);
        initialization.Request.OnCompleted(result);
    }

    private sealed class PendingInitialization(InitializationRequest request)
    {
        public InitializationRequest Request { get; } = request;

        public InitializationRound Round { get; set; } = new([]);

        /// <summary>Why the last complete round made no progress, or null.</summary>
        public string? WaitReason { get; set; }

        /// <summary>
        /// Whether this member has asked the external log to create the cluster. That write can still succeed after the
        /// request has timed out, so the outcome is then unknown.
        /// </summary>
        public bool HasRequestedExternalLog { get; set; }

        /// <summary>The time of the next survey, or the deadline.</summary>
        public Instant NextTickAt { get; set; }

        public void WaitForNextSurvey(string reason, Instant now)
        {
            WaitReason = reason;
            NextTickAt = Instant.Min(now + SurveyInterval, Request.Deadline);
        }
    }
}
