using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Decides when to warn that a quota is almost used up. The warning is due at 80% usage. It is not repeated until the
/// usage has dropped to 50% and risen again.
/// </summary>
internal sealed class QuotaMonitor(QuotaResource resource)
{
    private bool _hasWarned;

    public QuotaResource Resource => resource;

    /// <summary>Returns whether to warn now.</summary>
    /// <param name="fractionUsed">The fraction of the quota that is used.</param>
    public bool ShouldWarn(double fractionUsed)
    {
        var shouldWarn = !_hasWarned && fractionUsed >= 0.8;
        _hasWarned = shouldWarn || (_hasWarned && fractionUsed > 0.5);
        return shouldWarn;
    }
}
