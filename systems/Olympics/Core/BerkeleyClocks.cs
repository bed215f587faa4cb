namespace Ordo.Systems.Olympics.Core;

/// <summary>One round of the Berkeley clock synchronization algorithm.</summary>
/// <remarks>
/// See Gusella and Zatti, "The Accuracy of the Clock Synchronization Achieved by TEMPO in Berkeley UNIX 4.3BSD", 1989.
/// The leader asks every server how far its clock is from the leader's, and averages these differences. Every server,
/// including the leader, then moves its clock to that average.
/// </remarks>
internal static class BerkeleyClocks
{
    /// <summary>Returns the average of the largest set of clocks that are close together.</summary>
    /// <param name="differences">Each clock minus the leader's, in seconds. The leader's own 0 comes first.</param>
    /// <param name="maxSpread">
    /// How far apart correct clocks can be, in seconds. The value must allow for clocks that have never been
    /// synchronized. If it is too small, those clocks count as faulty, and all servers merely copy the leader's clock.
    /// </param>
    public static double ComputeFaultTolerantAverage(IReadOnlyCollection<double> differences, double maxSpread) =>
        differences
            .Select(lowest => differences.Where(other => other >= lowest && other - lowest <= maxSpread).ToList())
            .MaxBy(closeClocks => closeClocks.Count)!
            .Average();

    /// <summary>
    /// Returns a server's new offset from the system clock, in seconds. It equals the leader's old offset plus the
    /// average clock difference.
    /// </summary>
    /// <param name="difference">The server's clock minus the leader's clock in this round, in seconds.</param>
    public static double ComputeAdjustedOffset(double offset, double difference, double average) =>
        offset + average - difference;
}
