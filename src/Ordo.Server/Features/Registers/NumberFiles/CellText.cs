using System.Text.RegularExpressions;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Classifies the text of a cell, independently of any sequence.</summary>
internal static partial class CellText
{
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    /// <summary>Removes white space, and the byte order mark that starts each of several joined files.</summary>
    public static string Trim(string cell) =>
        cell is ['\uFEFF', .. var rest] ? rest.Trim().Trim('"').Trim() : cell.Trim();

    /// <summary>Removes what makes a spreadsheet keep a value as text, as in <c>="007"</c> and <c>'007</c>.</summary>
    public static string Unwrap(string cell) =>
        cell switch
        {
            ['=', '"', .. var text, '"'] => text.Trim(),
            ['\'', .. var text] => text.Trim(),
            _ => cell,
        };

    /// <summary>Every number has a digit, whatever its format is.</summary>
    public static bool HasDigit(string cell) => cell.AsSpan().ContainsAnyInRange('0', '9');

    public static bool IsNull(string cell) =>
        cell is "" or @"\N" || cell.Equals("NULL", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a cell can be the title of a column, such as <c>Invoice</c> or <c>Field 1</c>.</summary>
    public static bool IsLabel(string cell) => !IsNull(cell) && Label().IsMatch(cell);

    /// <summary>Whether a cell can be the name of a sequence, and is not a date or a ruled line.</summary>
    public static bool IsName(string cell) =>
        SequenceRules.ValidateName(cell) is null && cell.Any(char.IsAsciiLetterOrDigit) && !Date().IsMatch(cell);

    /// <summary>Whether a cell can be a number in some format, and is not a date.</summary>
    public static bool IsValue(string cell) => HasDigit(cell) && !Date().IsMatch(cell);

    /// <summary>Whether a cell is an integer, as a spreadsheet may write it.</summary>
    public static bool IsInteger(string cell) => Integer().IsMatch(Unwrap(cell));

    /// <summary>Whether a cell is a title or a footer, and not a row that has another separator.</summary>
    public static bool IsSentence(string cell) => Words().IsMatch(cell) && !Separator().IsMatch(cell);

    /// <summary>Whether a cell is what a database's shell prints below its result.</summary>
    public static bool IsRowCount(string cell) => RowCount().IsMatch(cell);

    public static bool IsTotal(string cell) => Total().IsMatch(cell);

    [GeneratedRegex(@"\A([^0-9]*|\p{L}{4}[\p{L} _]*[0-9])\z", Options)]
    private static partial Regex Label();

    [GeneratedRegex(@"\A([0-9]{4}[-./][0-9]{2}[-./][0-9]{2}|[0-9]{1,2}[-./][0-9]{1,2}[-./][0-9]{4})\b", Options)]
    private static partial Regex Date();

    [GeneratedRegex(@"\A[0-9]+(([.,'\s][0-9]{3})*([.,]0)?|([.,][0-9]+)?E\+[0-9]+)\z", Options)]
    private static partial Regex Integer();

    [GeneratedRegex(@"\p{L}{4}[:,.]?\s|\s\p{L}{4}", Options)]
    private static partial Regex Words();

    [GeneratedRegex(@"[,;|]\S|\t", Options)]
    private static partial Regex Separator();

    [GeneratedRegex(@"\A(\([0-9]+ [\p{L} ]+\)\z|[0-9]+ rows? (in set|selected))", Options)]
    private static partial Regex RowCount();

    [GeneratedRegex(@"\A((grand |sub-?)?totals?|sum|summe|gesamt(summe)?)\W*\z", Options)]
    private static partial Regex Total();
}
