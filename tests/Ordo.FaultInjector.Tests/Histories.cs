namespace Ordo.FaultInjector.Tests;

/// <summary>Builds small histories of one counter.</summary>
internal static class Histories
{
    public const string CounterName = "counter";

    public static Attempt Wrote(string? id, long value, double start, double end) =>
        new("client", CounterName, id)
        {
            Start = start,
            End = end,
            Outcome = Outcome.Ok,
            Reply = new Reply(value, Position: 10 * value),
        };

    public static Attempt Read(long value, double start, double end) => Wrote(id: null, value, start, end);

    public static Attempt Unknown(string id, double start) =>
        Wrote(id, 0, start, start) with
        {
            Outcome = Outcome.Unknown,
        };

    public static Attempt Failed(string id, double start) =>
        Wrote(id, 0, start, start) with
        {
            Outcome = Outcome.Failed,
        };

    public static History CreateHistory(params IEnumerable<Observation> observations)
    {
        var history = new History();
        foreach (var observation in observations)
        {
            history.Add(observation);
        }

        return history;
    }
}
