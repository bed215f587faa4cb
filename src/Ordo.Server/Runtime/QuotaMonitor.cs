using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Decides when to warn that a quota is almost used: at 80%, and again only after usage was below 50%.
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
