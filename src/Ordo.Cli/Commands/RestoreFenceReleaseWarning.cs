using System.Text.RegularExpressions;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>
/// Warns about an <c>--above</c> value that seems too low. After a restore, the operator uses that option to state the
/// last number in use. A value of 90 is suspicious if the sequence has already issued 100.
/// </summary>
/// <remarks>
/// A low number is harmless if the application never used the later numbers. But it may also come from outdated records
/// or a typing error. In that case, the sequence would repeat the numbers that were issued after the backup.
/// </remarks>
internal static partial class RestoreFenceReleaseWarning
{
    /// <summary>
    /// Prints a warning if the operator stated a last used number, but the sequence has already issued a higher one.
    /// Call this method after the command has succeeded.
    /// </summary>
    /// <param name="lastId">The last ID of the sequence.</param>
    /// <param name="lastNumbers">
    /// The last formatted number of each period. Empty for a sequence without a format.
    /// </param>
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
                $"Warning: '{release.SequenceName}' is already past {number}, the number that you passed to "
                    + "--above. The sequence was not moved back. If your application has used numbers above "
                    + $"{number}, pass the highest one to 'ordo seq release --above' before you request another "
                    + "number."
            );
        }
    }

    /// <summary>
    /// Matches a formatted number with the ID 0, such as INV-2026-00000. Operators pass such a number to say that a
    /// period has issued nothing, so it causes no warning.
    /// </summary>
    [GeneratedRegex(@"(^|\D)0+(\D|$)")]
    private static partial Regex ZeroIdRegex();
}
