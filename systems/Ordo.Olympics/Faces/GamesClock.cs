using System.Globalization;
using Ordo.Olympics.Machine;

namespace Ordo.Olympics.Faces;

/// <summary>The system's clock and how far the games are from it: nobody ever sets the system's own.</summary>
/// <param name="offset">Seconds.</param>
internal sealed class GamesClock(TimeProvider time, double offset)
{
    private readonly Lock _gate = new();
    private double _offset = offset;
    private double _reported;

    /// <summary>Seconds.</summary>
    public double Offset => Volatile.Read(ref _offset);

    /// <summary>Unix seconds with six decimals.</summary>
    public string Now =>
        ((time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalSeconds + Offset).ToString(
            "F6",
            CultureInfo.InvariantCulture
        );

    /// <summary>How far it is from the leader's.</summary>
    public double Report(double leader)
    {
        lock (_gate)
        {
            return _reported = _offset - leader;
        }
    }

    /// <summary>Goes to the average of those that were reported; the same message twice changes nothing more.</summary>
    public double Adjust(double average)
    {
        lock (_gate)
        {
            _offset = BerkeleyClocks.Adjusted(_offset, _reported, average);
            _reported = average;
            return _offset;
        }
    }
}
