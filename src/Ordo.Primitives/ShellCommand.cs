using System;
using System.Buffers;
using System.Globalization;
using System.Linq;

namespace Ordo.Primitives;

/// <summary>Formats the commands that Ordo suggests, so that a user can paste them into a shell.</summary>
public static class ShellCommand
{
    private static readonly SearchValues<char> PlainCharacters = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./:=+,"
    );

    /// <summary>Formats a command, and quotes each interpolated value that needs it.</summary>
    public static string Format(FormattableString command)
    {
        ArgumentNullException.ThrowIfNull(command);
        var values = command
            .GetArguments()
            .Select(value => Quote(Convert.ToString(value, CultureInfo.InvariantCulture) ?? ""))
            .ToArray<object>();
        var words = command.Format.Split(' ').ToList();
        var operands = words
            .Where((word, index) => index > 0 && word is ['{', _, '}'] && !words[index - 1].StartsWith('-'))
            .ToList();

        // A name can begin with '-'. Ordo reads it as an option, unless it follows '--'.
        if (words[0] == "ordo" && operands.Exists(operand => Fill(operand).StartsWith('-')))
        {
            words = [.. words.Where(word => !operands.Contains(word)), "--", .. operands];
        }

        return Fill(string.Join(' ', words));

        string Fill(string format) => string.Format(CultureInfo.InvariantCulture, format, values);
    }

    /// <summary>
    /// Formats a command for a sentence. It is enclosed in apostrophes, or in backticks if it has apostrophes itself.
    /// </summary>
    public static string Mention(FormattableString command)
    {
        var text = Format(command);
        return text.Contains('\'', StringComparison.Ordinal) ? $"`{text}`" : $"'{text}'";
    }

    /// <summary>Returns the text that a shell reads as exactly this one argument.</summary>
    public static string Quote(string argument)
    {
        ArgumentNullException.ThrowIfNull(argument);
        var text = OperatingSystem.IsWindows() ? argument.Replace('\\', '/') : argument;
        if (text.Length > 0 && !text.AsSpan().ContainsAnyExcept(PlainCharacters))
        {
            return argument;
        }

        // Only PowerShell has quotes on Windows in which no character is special.
        var apostrophe = OperatingSystem.IsWindows() ? "''" : @"'\''";
        return $"'{argument.Replace("'", apostrophe, StringComparison.Ordinal)}'";
    }
}
