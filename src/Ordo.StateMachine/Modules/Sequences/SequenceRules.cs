using System;
using System.Globalization;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>
/// Validates requests for IDs, and sequence properties such as the start and step. Each check returns an error message,
/// or null if the value is valid.
/// </summary>
public static class SequenceRules
{
    /// <summary>The most IDs that one command may issue. This limits how many a mistaken request can waste.</summary>
    public const int MaxIdsPerCommand = 100_000;

    public const long MaxStep = 1_000_000_000;

    public const int MaxUsedNumbersPerCommand = 1000;

    /// <summary>An upper bound for the length of an ID or a formatted number.</summary>
    internal const int MaxNumberLength = 200;

    private const int MaxReasonLength = 500;
    private const int MaxReferenceLength = 100;

    /// <summary>Parses an ID. Returns null unless the text has only decimal digits and the ID is in range.</summary>
    public static long? ParseId(ReadOnlySpan<char> text) =>
        !text.ContainsAnyExceptInRange('0', '9') && long.TryParse(text, CultureInfo.InvariantCulture, out var id)
            ? id
            : null;

    /// <summary>Checks the length of a number. Only the state machine knows whether it suits its sequence.</summary>
    public static string? ValidateNumber(string? number) =>
        number is { Length: > 0 and <= MaxNumberLength }
            ? null
            : $"A number must be 1 to {MaxNumberLength} characters, such as 41 or INV-2026-00041.";

    public static string? ValidateName(string? name) => ResourceNameRules.Validate(name, "sequence");

    public static string? ValidateIdCount(long count) =>
        count is >= 1 and <= MaxIdsPerCommand ? null : "A count must be 1 to 100000.";

    public static string? ValidateStartId(long start) =>
        start >= 0 ? null : "A start value must be 0 to 9223372036854775807.";

    public static string? ValidateStep(long step) =>
        step is >= 1 and <= MaxStep ? null : "A step must be 1 to 1000000000.";

    public static string? ValidateReason(string? reason) => ValidateLine(reason, "reason", MaxReasonLength);

    public static string? ValidateReference(string? text) => ValidateLine(text, "reference", MaxReferenceLength);

    private static string? ValidateLine(string? text, string subject, int maxLength) =>
        !string.IsNullOrWhiteSpace(text) && text.Length <= maxLength && !text.Any(IsControlOrLineSeparator)
            ? null
            : $"A {subject} must be 1 to {maxLength} characters on one line.";

    private static bool IsControlOrLineSeparator(char c) => char.IsControl(c) || c is '\u2028' or '\u2029';
}
