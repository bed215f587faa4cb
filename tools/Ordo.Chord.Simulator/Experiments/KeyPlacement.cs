using System.Globalization;
using Ordo.Chord.Core;

namespace Ordo.Chord.Simulator.Experiments;

/// <summary>
/// Which process gets how many keys: places alone, without any message. Node and key have the places that the product
/// gives them.
/// </summary>
internal sealed class KeyPlacement
{
    private readonly RingId[] _nodeIds;
    private readonly int[] _hostIndexesByNode;
    private readonly int[] _keyCountsByHost;
    private readonly string _hashInputPrefix;
    private int _totalKeyCount;

    /// <summary>A ring of many processes without keys.</summary>
    /// <param name="hosts">How many processes.</param>
    /// <param name="virtualNodes">How many places each of them has.</param>
    /// <param name="run">Another number gives other addresses and keys.</param>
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

    /// <summary>Gives keys to the processes until there are so many.</summary>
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

    /// <summary>Adds the number of keys of each process.</summary>
    public void AddHostKeyCountsToDistribution(Distribution keysPerHost)
    {
        foreach (var keyCount in _keyCountsByHost)
        {
            keysPerHost.Add(keyCount);
        }
    }
}
