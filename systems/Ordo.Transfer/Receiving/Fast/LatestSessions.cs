using Ordo.Transfer.Core;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>Which session of each sender is the latest: only that one stores files.</summary>
/// <remarks>
/// A sender that begins another session offers again what it has not heard of. Were the earlier session still storing,
/// a search for what is stored already could miss it.
/// </remarks>
internal sealed class LatestSessions
{
    private readonly Dictionary<Peer, IncomingFiles> _latest = [];

    /// <summary>A session begins. When this returns the one before of that sender stores nothing more.</summary>
    public void Begin(Peer from, IncomingFiles files)
    {
        IncomingFiles? before;
        lock (_latest)
        {
            _latest.Remove(from, out before);
            _latest.Add(from, files);
        }

        before?.GiveWay();
    }

    public void End(Peer from, IncomingFiles files)
    {
        lock (_latest)
        {
            if (_latest.TryGetValue(from, out var latest) && latest == files)
            {
                _latest.Remove(from);
            }
        }
    }
}
