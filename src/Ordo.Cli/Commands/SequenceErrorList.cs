using System.Text.RegularExpressions;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>Prints the errors of many sequences, so that a common cause does not bury a rare one.</summary>
internal static partial class SequenceErrorList
{
    private const int MaxListedNames = 3;

    public static void Print(IEnumerable<(string Name, string Message)> errors)
    {
        foreach (var line in Format(errors))
        {
            StandardError.WriteLine(line);
        }
    }

    /// <summary>Returns one example of each common cause with a count, and then all other errors.</summary>
    public static List<string> Format(IEnumerable<(string Name, string Message)> errors)
    {
        var all = errors.Select(error => (error.Name, error.Message, Cause: GetCause(error))).ToList();
        List<string> lines = [];
        HashSet<string> commonCauses = [];
        foreach (var group in all.GroupBy(error => error.Cause))
        {
            var example = group.First();
            var others = group.Select(error => error.Name).Distinct().Skip(1).ToList();
            if (others.Count > MaxListedNames)
            {
                commonCauses.Add(group.Key);
                lines.Add($"{example.Name}: {example.Message}");
                lines.Add(
                    $"{others.Count:N0} more sequences have the same error, such as "
                        + $"{string.Join(", ", others.Take(MaxListedNames))}."
                );
            }
        }

        var rare = all.Where(error => !commonCauses.Contains(error.Cause));
        return [.. lines, .. rare.Select(error => $"{error.Name}: {error.Message}")];
    }

    /// <summary>Removes the sequence's name, and the line of a file at the start.</summary>
    private static string GetCause((string Name, string Message) error) =>
        LineNumberPattern().Replace(error.Message, "").Replace(error.Name, "", StringComparison.Ordinal);

    [GeneratedRegex(@"^Line \d+")]
    private static partial Regex LineNumberPattern();
}
