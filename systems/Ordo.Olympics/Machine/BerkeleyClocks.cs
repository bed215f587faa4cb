namespace Ordo.Olympics.Machine;

/// <summary>One round of clock synchronisation (Gusella and Zatti 1989; specs/s10 §8).</summary>
internal static class BerkeleyClocks
{
    /// <summary>
    /// The average of the clocks that agree: the most that lie within a span of each other, so that a liar moves
    /// nobody.
    /// </summary>
    /// <param name="differences">Each server's clock less that of the leader, in seconds; its own 0 first.</param>
    /// <param name="span">How far clocks may be apart that are right, in seconds.</param>
    public static double Average(IReadOnlyCollection<double> differences, double span) =>
        differences
            .Select(first => differences.Where(other => other >= first && other - first <= span).ToList())
            .MaxBy(agreeing => agreeing.Count)!
            .Average();

    /// <summary>The offset of a server after the round: that of the leader and the average, on every server.</summary>
    /// <param name="difference">What it reported in this round.</param>
    public static double Adjusted(double offset, double difference, double average) => offset + average - difference;
}
