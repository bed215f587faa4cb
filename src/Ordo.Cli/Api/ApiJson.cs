using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Cli.Api;

/// <summary>What verbs do with the JSON of an answer.</summary>
internal static class ApiJson
{
    /// <summary>
    /// Prints a line for people, or the answer for programs: an empty object when it has nothing to say.
    /// </summary>
    public static void Tell(this JsonElement answer, bool json, string line) =>
        Console.Out.WriteLine(
            !json ? line
            : answer.ValueKind == JsonValueKind.Undefined ? "{}"
            : answer.GetRawText()
        );

    /// <exception cref="CommandException">There is no such number: it was no member that answered.</exception>
    public static long Number(this JsonElement answer, string property) =>
        answer.Member(property, JsonValueKind.Number).TryGetInt64(out var number)
            ? number
            : throw new CommandException(ApiClient.NoMember);

    /// <exception cref="CommandException">There is nothing of this kind: it was no member that answered.</exception>
    public static JsonElement Member(this JsonElement answer, string property, JsonValueKind kind) =>
        answer.ValueKind == JsonValueKind.Object
        && answer.TryGetProperty(property, out var value)
        && value.ValueKind == kind
            ? value
            : throw new CommandException(ApiClient.NoMember);
}
