using System.Buffers;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// <c>POST /v1/sequences/{name}/release</c> and <c>/v1/cluster/release</c>: a restored cluster gives ids again.
/// </summary>
internal sealed class ReleaseRoutes(MemberFace face)
{
    private const string Allowed =
        "The body must be a JSON object with above, an id or an array of numbers as they are printed, or with advance, a number of ids to leave out; or with allowNew, true to allow the names or periods that the backup does not know; or with neverUsed, true if the sequence never issued a number; or {} to go on as the backup says.";

    private static readonly string[] Names = ["above", "advance", "allowNew", "neverUsed"];

    public void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapPost("/v1/sequences/{name}/release", ReleaseAsync)
            .As(
                ReleaseAsync,
                "sequences",
                "releaseSequence",
                "Lets a sequence give ids again after a restore. One that does already stays as it is.",
                Describe.InPath("name", Schemas.Name, "The sequence."),
                Describe.Body(Schemas.ReleaseBody),
                Describe.Answers(204, "It goes on."),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapPost("/v1/cluster/release", ReleaseAllAsync)
            .As(
                ReleaseAllAsync,
                "cluster",
                "releaseSequences",
                "The same for all sequences that wait, and for names that the backup does not know.",
                Describe.Body(Schemas.ReleaseBody),
                Describe.Answers(204, "They go on."),
                Describe.Refuses(400, 409, 413, 415, 503, 504)
            );
    }

    private async Task ReleaseAsync(HttpContext context)
    {
        if (SequenceRoutes.TryName(context, out var name))
        {
            await ReleaseAsync(context, name);
        }
    }

    private Task ReleaseAllAsync(HttpContext context) => ReleaseAsync(context, "");

    private async Task ReleaseAsync(HttpContext context, string name)
    {
        if (await face.SubmitAsync<ReleaseCommand>(context, name, TryRead) is not null)
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    private static bool TryRead(
        string name,
        ReadOnlySequence<byte> json,
        out ReleaseCommand command,
        out Problem problem
    )
    {
        command = new ReleaseCommand(name);
        var wrong = json.IsEmpty || JsonObject.TryRead(json, Names, TryTake, ref command) ? command.Check() : Allowed;
        problem = wrong is null ? default : Problem.Invalid(wrong);
        return wrong is null;
    }

    private static bool TryTake(int name, in Utf8JsonReader reader, ref ReleaseCommand command)
    {
        if (name == 0 && reader.TokenType is JsonTokenType.String or JsonTokenType.StartArray)
        {
            command = command with { Numbers = ReadTexts(reader) };
            return command.Numbers.Count > 0;
        }

        if (name >= 2)
        {
            // False is rejected: it would turn the request into {}, which releases everything.
            command = name == 2 ? command with { AllowNew = true } : command with { NeverUsed = true };
            return reader.TokenType == JsonTokenType.True;
        }

        var isWhole = JsonObject.TryWhole(reader, out var number);
        command = name == 0 ? command with { Above = number } : command with { Advance = number };
        return isWhole;
    }

    /// <summary>One text, or an array of them; empty for anything else.</summary>
    private static List<string> ReadTexts(Utf8JsonReader reader)
    {
        var texts = new List<string>();
        if (reader.TokenType == JsonTokenType.String)
        {
            return [reader.GetString()!];
        }

        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (reader.TokenType != JsonTokenType.String)
            {
                return [];
            }

            texts.Add(reader.GetString()!);
        }

        return texts;
    }
}
