namespace Ordo.Systems.Labs.Transfer.Core;

/// <summary>
/// Decides how many messages may be in the network. It uses TCP's slow start, additive increase and multiplicative
/// decrease (RFC 5681), but counts messages instead of bytes.
/// </summary>
internal sealed class CongestionWindow(int limit)
{
    private const int InitialSize = 4;
    private const int MinThreshold = 2;

    private double _size = Math.Min(InitialSize, limit);
    private double _slowStartThreshold = double.PositiveInfinity;

    public int Size => (int)_size;

    /// <summary>Over one round trip, the size doubles during slow start, and grows by one afterward.</summary>
    public void OnMessageAcknowledged()
    {
        var increase = _size < _slowStartThreshold ? 1 : 1 / _size;
        _size = Math.Min(_size + increase, limit);
    }

    public void OnLoss()
    {
        _slowStartThreshold = Math.Max(_size / 2, MinThreshold);
        _size = Math.Min(_size, _slowStartThreshold);
    }

    public void OnTimeout()
    {
        OnLoss();
        _size = 1;
    }
}
