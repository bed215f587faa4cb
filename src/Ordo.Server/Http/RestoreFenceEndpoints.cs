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
internal sealed class RestoreFenceEndpoints(HttpFrontEnd frontEnd)
{
    private const string InvalidBodyMessage =
        "The body must be a JSON object with above, an id or an array of numbers as they are printed, or with advance, a number of ids to leave out; or with allowNew, true to allow the names or periods that the backup does not know; or with neverUsed, true if the sequence never issued a number; or {} to go on as the backup says.";

    private static readonly string[] BodyPropertyNames = ["above", "advance", "allowNew", "neverUsed"];

    public void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapPost("/v1/sequences/{name}/release", ReleaseAsync)
            .WithApiDocsAndValidation(
                ReleaseAsync,
                "sequences",
                "releaseSequence",
                "Lets a sequence give ids again after a restore. One that does already stays as it is.",
                ApiDocs.PathParameter("name", OpenApiSchemas.ResourceName, "The sequence."),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.ReleaseFenceRequest),
                ApiDocs.DescribeResponse(204, "It goes on."),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapPost("/v1/cluster/release", ReleaseAllAsync)
            .WithApiDocsAndValidation(
                ReleaseAllAsync,
                "cluster",
                "releaseSequences",
                "The same for all sequences that wait, and for names that the backup does not know.",
                ApiDocs.DescribeRequestBody(OpenApiSchemas.ReleaseFenceRequest),
                ApiDocs.DescribeResponse(204, "They go on."),
                ApiDocs.ProblemResponses(400, 409, 413, 415, 503, 504)
            );
    }

    private async Task ReleaseAsync(HttpContext context)
    {
        if (SequenceEndpoints.TryGetRouteNameOrWriteProblem(context, out var name))
        {
            await ReleaseAsync(context, name);
        }
    }

    private Task ReleaseAllAsync(HttpContext context) => ReleaseAsync(context, "");

    private async Task ReleaseAsync(HttpContext context, string name)
    {
        if (await frontEnd.SubmitOrWriteProblemAsync<ReleaseFenceCommand>(context, name, TryReadBody) is not null)
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    private static bool TryReadBody(
        string name,
        ReadOnlySequence<byte> json,
        out ReleaseFenceCommand command,
        out HttpProblem problem
    )
    {
        command = new ReleaseFenceCommand(name);
        var error =
            json.IsEmpty || JsonObjectReader.TryRead(json, BodyPropertyNames, TryReadProperty, ref command)
                ? command.Validate()
                : InvalidBodyMessage;
        problem = error is null ? default : HttpProblem.Invalid(error);
        return error is null;
    }

    private static bool TryReadProperty(int index, in Utf8JsonReader reader, ref ReleaseFenceCommand command)
    {
        if (index == 0 && reader.TokenType is JsonTokenType.String or JsonTokenType.StartArray)
        {
            command = command with { LastUsedNumbers = ReadStrings(reader) };
            return command.LastUsedNumbers.Count > 0;
        }

        if (index >= 2)
        {
            // False is rejected: it would turn the request into {}, which releases everything.
            command =
                index == 2
                    ? command with
                    {
                        AllowNewNamesOrPeriods = true,
                    }
                    : command with
                    {
                        IsSequenceNeverUsed = true,
                    };
            return reader.TokenType == JsonTokenType.True;
        }

        var isInteger = JsonObjectReader.TryReadInteger(reader, out var number);
        command = index == 0 ? command with { LastUsedId = number } : command with { SkipIdCount = number };
        return isInteger;
    }

    /// <summary>One text, or an array of them; empty for anything else.</summary>
    private static List<string> ReadStrings(Utf8JsonReader reader)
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
