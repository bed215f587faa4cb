using System.Text.RegularExpressions;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>Warns if a number that the operator stated is lower than what the cluster itself has issued.</summary>
/// <remarks>
/// That is harmless if the later numbers were never used. But it is also how an outdated list or a typing error looks,
/// and then the numbers that were issued after the backup are issued again.
/// </remarks>
internal static partial class RestoreFenceReleaseWarning
{
    /// <summary>Compares a release that succeeded with the sequence as it is afterwards.</summary>
    /// <param name="lastId">The last ID of the sequence.</param>
    /// <param name="lastNumbers">The last printed number of each period. Empty for a sequence without a format.</param>
    public static void WriteIfBelowLastIssuedNumber(
        ReleaseFenceCommand release,
        long lastId,
        long step,
        IEnumerable<string?> lastNumbers
    )
    {
        var tooLow = release
            .LastUsedNumbers.Except(lastNumbers)
            .Where(number => !ZeroIdRegex().IsMatch(number!))
            .ToList();
        if (release.LastUsedId > 0 && release.LastUsedId <= lastId - step)
        {
            tooLow.Add($"{release.LastUsedId}");
        }

        foreach (var number in tooLow)
        {
            StandardError.WriteLine(
                $"Warning: '{release.SequenceName}' is already past {number}, so your records may be outdated. "
                    + "Check them before the next request, and state a higher number if one is in use."
            );
        }
    }

    /// <summary>A number with the ID 0 states that its period has issued nothing.</summary>
    [GeneratedRegex(@"(^|\D)0+(\D|$)")]
    private static partial Regex ZeroIdRegex();
}
