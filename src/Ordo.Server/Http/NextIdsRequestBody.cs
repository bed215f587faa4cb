using System.Buffers;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Primitives;

namespace Ordo.Server.Http;

/// <summary>The body of a <c>next</c>: <c>{"count":3,"create":false,"key":"order-17","date":"2026-12-31"}</c>, each
/// optional, and as a rule none.</summary>
/// <remarks>
/// It says the same as the query and the header, for clients that find a body easier; its values stay text, as theirs.
/// </remarks>
internal record struct NextIdsRequestBody(string? Count, string? Create, string? Key, string? Date)
{
    private const string InvalidBodyMessage =
        "The body must be a JSON object with at most count (a whole number), create (true or false), key and date (text), each once.";

    private static readonly string[] PropertyNames = ["count", "create", "key", "date"];

    /// <summary>An empty body stands for an empty object.</summary>
    public static bool TryRead(ReadOnlySequence<byte> json, out NextIdsRequestBody body, out HttpProblem problem)
    {
        (body, problem) = (default, default);
        if (json.IsEmpty || JsonObjectReader.TryRead(json, PropertyNames, TryReadProperty, ref body))
        {
            return true;
        }

        problem = HttpProblem.Invalid(InvalidBodyMessage);
        return false;
    }

    /// <summary>One value out of two places; false when they say different things.</summary>
    public static bool TryMergeWithQueryOrHeaderValue(
        string name,
        string location,
        StringValues otherValue,
        string? bodyValue,
        out StringValues value,
        out HttpProblem problem
    )
    {
        value = bodyValue is null ? otherValue : bodyValue;
        problem =
            bodyValue is null || otherValue.Count == 0 || otherValue == bodyValue
                ? default
                : HttpProblem.Invalid(
                    $"{name} is {ClientInputText.QuoteAndTruncate(bodyValue)} in the body and {ClientInputText.QuoteAndTruncate(otherValue)} in {location}. Give it once."
                );
        return problem == default;
    }

    private static bool TryReadProperty(int index, in Utf8JsonReader value, ref NextIdsRequestBody body)
    {
        switch (index, value.TokenType)
        {
            case (0, JsonTokenType.Number):
                body.Count = Encoding.UTF8.GetString(value.ValueSpan);
                return true;
            case (1, JsonTokenType.True or JsonTokenType.False):
                body.Create = value.GetBoolean() ? "true" : "false";
                return true;
            case (2, JsonTokenType.String):
                body.Key = value.GetString();
                return true;
            case (3, JsonTokenType.String):
                body.Date = value.GetString();
                return true;
            case (_, JsonTokenType.Null):
                return true; // Some libraries write what they have not.
            default:
                return false;
        }
    }
}
