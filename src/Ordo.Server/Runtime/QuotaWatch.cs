using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Decides when to warn that a quota is almost used: at 80%, and again only after usage was below 50%.
/// </summary>
internal sealed class QuotaWatch(Resource resource)
{
    private bool _hasWarned;

    public Resource Resource => resource;

    /// <summary>Returns whether to warn now.</summary>
    /// <param name="used">The fraction of the quota that is used.</param>
    public bool ShouldWarn(double used)
    {
        var isNew = !_hasWarned && used >= 0.8;
        _hasWarned = isNew || (_hasWarned && used > 0.5);
        return isNew;
    }
}
