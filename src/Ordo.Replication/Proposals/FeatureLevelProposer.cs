using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Raises the feature level to the highest one of this member, once every member supports that.</summary>
/// <remarks>Every voter may propose the command, because a second one changes nothing.</remarks>
internal sealed class FeatureLevelProposer(
    StepContext step,
    AppliedState applied,
    HealthMonitor health,
    ClusterTracker cluster,
    RequestAdmission requests
) : ICommandCallback
{
    private bool _isProposalPending;

    public void ProposeIfNeeded()
    {
        var level = step.Options.MaxFeatureLevel;
        if (_isProposalPending || applied.State.ClusterFeatureLevel >= level)
        {
            return;
        }

        // A member that is behind may not know all members yet.
        var isUpToDateVoter = cluster.OwnEntry is { IsVoter: true } && health.IsCaughtUp;
        var canPropose = isUpToDateVoter && health.Current.CommandRejection is null;
        if (canPropose && cluster.FindObstacleToFeatureLevel(level) is null)
        {
            _isProposalPending = requests.SubmitOwnCommand(new RaiseFeatureLevelCommand(level), this) is null;
        }
    }

    public void OnCompleted(in CommandResult result, ulong position) => _isProposalPending = false;

    public void OnFailed(in Failure failure) => _isProposalPending = false;
}
