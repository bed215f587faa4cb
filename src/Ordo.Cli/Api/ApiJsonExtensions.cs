using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Cli.Api;

/// <summary>What verbs do with the JSON of an answer.</summary>
internal static class ApiJsonExtensions
{
    /// <summary>
    /// Prints a line for people, or the answer for programs: an empty object when it has nothing to say.
    /// </summary>
    public static void PrintAsJsonOrText(this JsonElement response, bool json, string line) =>
        Console.Out.WriteLine(
            !json ? line
            : response.ValueKind == JsonValueKind.Undefined ? "{}"
            : response.GetRawText()
        );

    /// <exception cref="CommandException">There is no such number: it was no member that answered.</exception>
    public static long GetRequiredInt64(this JsonElement response, string property) =>
        response.GetRequiredProperty(property, JsonValueKind.Number).TryGetInt64(out var number)
            ? number
            : throw new CommandException(ApiClient.InvalidResponseMessage);

    /// <exception cref="CommandException">There is nothing of this kind: it was no member that answered.</exception>
    public static JsonElement GetRequiredProperty(this JsonElement response, string property, JsonValueKind kind) =>
        response.ValueKind == JsonValueKind.Object
        && response.TryGetProperty(property, out var value)
        && value.ValueKind == kind
            ? value
            : throw new CommandException(ApiClient.InvalidResponseMessage);
}
