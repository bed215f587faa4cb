using System.Text.RegularExpressions;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Classifies the text of a cell, independently of any sequence.</summary>
internal static partial class CellText
{
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    private const string DatePattern = "([0-9]{4}[-./][0-9]{2}[-./][0-9]{2}|[0-9]{1,2}[-./][0-9]{1,2}[-./][0-9]{4})";

    private const string TotalPattern =
        "((grand |sub-?)?(totaa?l[esit]?|sum(m[ae]|a)?|somm?[ae])|gesamt(summe)?|razem|celkem|итого|合[计計])";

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
    public static bool IsShellFooter(string cell) => ShellFooter().IsMatch(cell);

    /// <summary>Whether a cell is the error message of a program.</summary>
    public static bool IsFailure(string cell) =>
        cell.Contains(": ", StringComparison.Ordinal) && Failure().IsMatch(cell);

    /// <summary>Whether a cell has no other word than "total", as in <c>Total (9)</c>.</summary>
    public static bool IsTotal(string cell) => Total().IsMatch(cell);

    public static bool StartsWithTotal(string cell) => TotalPrefix().IsMatch(cell);

    /// <summary>Whether a cell is an integer and a word, as in <c>9 invoices</c>.</summary>
    public static bool IsCount(string cell) => Count().IsMatch(cell);

    /// <summary>Whether a cell names a group of rows, as in <c>Posted (9)</c> and <c>May 2026 Total</c>.</summary>
    public static bool IsGroupLabel(string cell) => GroupLabel().IsMatch(cell);

    public static string RemoveDatesAndTimes(string cell) => DateOrTime().Replace(cell, "");

    [GeneratedRegex(@"\A([^0-9]*|\p{L}{4}[\p{L} _]*[0-9])\z", Options)]
    private static partial Regex Label();

    [GeneratedRegex($@"\A{DatePattern}\b", Options)]
    private static partial Regex Date();

    [GeneratedRegex($@"\b{DatePattern}\b|\b[0-9][0-9]?(:[0-9][0-9])+(\.[0-9]+)?\b", Options)]
    private static partial Regex DateOrTime();

    [GeneratedRegex(@"\A[0-9]+(([.,'\s][0-9]{3})*([.,]0)?|([.,][0-9]+)?E\+[0-9]+)\z", Options)]
    private static partial Regex Integer();

    [GeneratedRegex(@"\p{L}{4}[:,.]?\s|\s\p{L}{4}", Options)]
    private static partial Regex Words();

    [GeneratedRegex(@"[,;|]\S|\t", Options)]
    private static partial Regex Separator();

    [GeneratedRegex(
        @"\A(\([0-9]+ [\p{L} ]+\)\z|[0-9]+ rows? (in set|selected)|Time: [0-9.,]+ ms|Completion time: )",
        Options
    )]
    private static partial Regex ShellFooter();

    [GeneratedRegex(@"\A((\S+ ){0,3}(errore?|fatal|fehler|erreur)\b[^:]{0,40}|ORA-[0-9]{5}): ", Options)]
    private static partial Regex Failure();

    [GeneratedRegex($@"\A{TotalPattern}(\W*|[\s:(][\W0-9]*)\z", Options)]
    private static partial Regex Total();

    [GeneratedRegex($@"\A{TotalPattern}[\s:(]", Options)]
    private static partial Regex TotalPrefix();

    [GeneratedRegex(@"\A[0-9]+ \p{L}{4,}\W*\z", Options)]
    private static partial Regex Count();

    [GeneratedRegex($@"\A\p{{L}}{{3}}[\p{{L}} ]*( [0-9]{{4}})? (\([0-9]+\)|{TotalPattern}:?)\z", Options)]
    private static partial Regex GroupLabel();
}
