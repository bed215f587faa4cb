using System.Globalization;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>
/// Computes how many keys each host owns. It uses the production hash functions, but simulates no messages.
/// </summary>
internal sealed class KeyPlacement
{
    private readonly RingId[] _nodeIds;
    private readonly int[] _hostIndexesByNode;
    private readonly int[] _keyCountsByHost;
    private readonly string _hashInputPrefix;
    private int _totalKeyCount;

    /// <summary>Creates a ring without keys.</summary>
    /// <param name="hosts">The number of hosts.</param>
    /// <param name="virtualNodes">The number of nodes on each host.</param>
    /// <param name="run">A salt for the hashes of addresses and keys.</param>
    public KeyPlacement(int hosts, int virtualNodes, ulong run)
    {
        _hashInputPrefix = string.Create(CultureInfo.InvariantCulture, $"{run}/");
        _keyCountsByHost = new int[hosts];
        _nodeIds = new RingId[hosts * virtualNodes];
        _hostIndexesByNode = new int[_nodeIds.Length];
        for (var i = 0; i < _nodeIds.Length; i++)
        {
            _hostIndexesByNode[i] = i / virtualNodes;
            _nodeIds[i] = IdSpace.FullWidthSha1.HashNodeAddress(
                _hashInputPrefix + ChordSimulationWorld.GetHostAddress(_hostIndexesByNode[i]),
                i % virtualNodes
            );
        }

        Array.Sort(_nodeIds, _hostIndexesByNode);
    }

    /// <summary>Adds keys until the ring holds the given total.</summary>
    public void PlaceKeysUntilTotal(int keyCount)
    {
        for (; _totalKeyCount < keyCount; _totalKeyCount++)
        {
            var index = Array.BinarySearch(
                _nodeIds,
                IdSpace.FullWidthSha1.HashKey(
                    string.Create(CultureInfo.InvariantCulture, $"{_hashInputPrefix}key {_totalKeyCount}")
                )
            );
            _keyCountsByHost[_hostIndexesByNode[(index < 0 ? ~index : index) % _nodeIds.Length]]++;
        }
    }

    public void AddHostKeyCountsToDistribution(Distribution keysPerHost)
    {
        foreach (var keyCount in _keyCountsByHost)
        {
            keysPerHost.Add(keyCount);
        }
    }
}
