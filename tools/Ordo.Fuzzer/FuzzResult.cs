namespace Ordo.Fuzzer;

/// <summary>The result of fuzzing one target.</summary>
/// <param name="Findings">The paths of the inputs that failed.</param>
/// <param name="Statistics">What AFL++ reported, or null if it did not finish a run.</param>
internal sealed record FuzzResult(string Target, List<string> Findings, AflStatistics? Statistics)
{
    /// <summary>0 if nothing was found, 1 if there are findings, and 2 if AFL++ could not run.</summary>
    public int ExitCode =>
        this switch
        {
            { Findings.Count: > 0 } => 1,
            { Statistics: null } => 2,
            _ => 0,
        };

    /// <summary>Prints a command that replays each finding, and then a table in Markdown.</summary>
    public static void PrintTable(List<FuzzResult> results)
    {
        foreach (var result in results)
        {
            result.Findings.ForEach(file => Console.WriteLine($"./test fuzz {result.Target} --replay '{file}'"));
        }

        Console.WriteLine();
        Console.WriteLine("| Target | Seconds | Inputs | Edges | Findings |");
        Console.WriteLine("|---|--:|--:|--:|--:|");
        foreach (var (target, findings, statistics) in results)
        {
            var cells = statistics is var (seconds, inputs, edges)
                ? FormattableString.Invariant($"{seconds:N0} | {inputs:N0} | {edges:N0}")
                : "incomplete | - | -";
            Console.WriteLine($"| `{target}` | {cells} | {findings.Count} |");
        }
    }
}

/// <param name="Edges">How many different transitions between branches the inputs have covered.</param>
internal sealed record AflStatistics(long Seconds, long Inputs, long Edges);
