using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Interprets fields that several requests have. In protobuf, 0 and "" mean that a field is not set.</summary>
internal static class RequestFields
{
    public const int MaxPageSize = 1000;

    public static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    public static long? NullIfZero(long number) => number == 0 ? null : number;

    /// <summary>
    /// Converts a number, and caps it at <see cref="int.MaxValue"/>. An oversized value thus stays large instead of
    /// becoming negative.
    /// </summary>
    public static int ToInt32(uint number) => (int)Math.Min(number, int.MaxValue);

    public static int ToCount(uint count) => count == 0 ? 1 : ToInt32(count);

    public static int GetPageSize(ListRequest request) => request.Limit == 0 ? MaxPageSize : ToInt32(request.Limit);

    /// <param name="subject">What is listed, such as "topic".</param>
    public static string? ValidateList(ListRequest request, string subject)
    {
        if (request.Limit > MaxPageSize)
        {
            return $"Invalid limit {request.Limit}. Use 1 to {MaxPageSize}.";
        }

        if (request.Prefix.Length > 0 && ResourceNameRules.Validate(request.Prefix, "prefix") is { } invalidPrefix)
        {
            return invalidPrefix;
        }

        return request.After.Length > 0 && ResourceNameRules.Validate(request.After, subject) is { } violation
            ? $"Invalid after {ClientInputText.QuoteAndTruncate(request.After)}. {violation}"
            : null;
    }
}
