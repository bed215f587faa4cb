using System.Globalization;
using Microsoft.Extensions.Primitives;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Parses the condition <c>NAME=TOKEN</c> of a fenced write, for all front ends.</summary>
internal static class FenceParser
{
    /// <summary>Returns the fence, null if the client sent none, or an error.</summary>
    /// <param name="values">All values of the header or field. An empty string is an error.</param>
    public static OperationResult<CommandFence?> Parse(StringValues values)
    {
        if (values.Count == 0)
        {
            return default;
        }

        if (values is not [{ } text])
        {
            return OperationError.Invalid("The request has more than one fence. Send only one.");
        }

        var separator = text.IndexOf('=', StringComparison.Ordinal);
        if (
            separator < 0
            || !long.TryParse(
                text.AsSpan(separator + 1),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var token
            )
            || token == 0
        )
        {
            return Invalid(text, "Use NAME=TOKEN, with the name of a lock and its fencing token, a positive number.");
        }

        var fence = new CommandFence(text[..separator], (ulong)token);
        return fence.Validate() is { } violation ? Invalid(text, violation) : fence;
    }

    private static OperationError Invalid(string text, string advice) =>
        OperationError.Invalid($"Invalid fence {ClientInputText.QuoteAndTruncate(text)}. {advice}");
}
