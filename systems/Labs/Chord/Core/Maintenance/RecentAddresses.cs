namespace Ordo.Systems.Labs.Chord.Core.Maintenance;

/// <summary>
/// A bounded list of recently added addresses. A node tries them in turn when it searches for other nodes.
/// </summary>
internal sealed class RecentAddresses(int maxAddresses)
{
    /// <summary>The addresses, from the oldest to the newest.</summary>
    private readonly List<string> _addresses = [];
    private int _roundRobinIndex;

    public IReadOnlyList<string> All => _addresses;

    /// <summary>Adds an address, and discards the oldest one if there are too many.</summary>
    public void Add(string address)
    {
        _addresses.Remove(address);
        _addresses.Add(address);
        if (_addresses.Count > maxAddresses)
        {
            _addresses.RemoveAt(0);
        }
    }

    public void Remove(string address) => _addresses.Remove(address);

    /// <summary>Returns the next few addresses in round-robin order.</summary>
    public List<string> GetNextRoundRobin(int count)
    {
        var next = new List<string>();
        while (next.Count < Math.Min(count, _addresses.Count))
        {
            _roundRobinIndex = (_roundRobinIndex + 1) % _addresses.Count;
            next.Add(_addresses[_roundRobinIndex]);
        }

        return next;
    }
}
