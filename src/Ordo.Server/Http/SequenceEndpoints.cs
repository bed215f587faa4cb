using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// <c>/v1/sequences</c> and <c>/v1/sequences/{name}</c>: list, show, create, change and remove sequences.
/// </summary>
internal sealed class SequenceEndpoints(HttpFrontEnd frontEnd)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var list = new PagedListEndpoint<SequenceState>(
            frontEnd,
            "sequence",
            static (state, after, limit) => state.Sequences.List(after, limit),
            static sequence => sequence.Name,
            static (writer, sequence) =>
                WriteProperties(
                    writer,
                    sequence.Name,
                    sequence.LastId,
                    sequence.Step,
                    sequence.IdempotencyKeyRetentionMs
                )
        );
        var name = ApiDocs.PathParameter("name", OpenApiSchemas.ResourceName, "The sequence.");
        routes
            .MapGet("/v1/sequences", list.HandleAsync)
            .WithApiDocsAndValidation(
                list.HandleAsync,
                "sequences",
                "listSequences",
                "The sequences in ordinal order of their names.",
                ApiDocs.QueryParameter("after", OpenApiSchemas.AnyString, "Only names behind this one."),
                ApiDocs.QueryParameter(
                    "limit",
                    OpenApiSchemas.PositiveInteger,
                    "At most so many; all when it is not given."
                ),
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(
                    200,
                    "The sequences. A long list is read while it is sent: each sequence that was there all the while is in it once, with an id as late as its last one when the request came, or later.",
                    OpenApiSchemas.SequenceList
                ),
                ApiDocs.ProblemResponses(400, 503)
            );
        routes
            .MapGet("/v1/sequences/{name}", GetAsync)
            .WithApiDocsAndValidation(
                GetAsync,
                "sequences",
                "getSequence",
                "One sequence.",
                name,
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(
                    200,
                    "The sequence; last is one step before its start when no id was given.",
                    OpenApiSchemas.Sequence
                ),
                ApiDocs.ProblemResponses(400, 404, 503)
            );
        routes
            .MapPut("/v1/sequences/{name}", CreateAsync)
            .RequirePermission(Permission.Write)
            .WithApiDocsAndValidation(
                CreateAsync,
                "sequences",
                "createSequence",
                "Creates a sequence: of ids, or with a format of numbers as people print them.",
                name,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.CreateSequenceRequest),
                ApiDocs.DescribeResponse(201, "It was created.", OpenApiSchemas.CreateSequenceResponse),
                ApiDocs.DescribeResponse(200, "It was there, just as asked for.", OpenApiSchemas.Sequence),
                ApiDocs.ProblemResponses(400, 409, 413, 415, 503, 504)
            );
        routes
            .MapPatch("/v1/sequences/{name}", UpdateAsync)
            .WithApiDocsAndValidation(
                UpdateAsync,
                "sequences",
                "updateSequence",
                "Changes how long a sequence keeps the keys that come from now on, or how its numbers are printed from the next period on.",
                name,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.UpdateSequenceRequest),
                ApiDocs.DescribeResponse(200, "The sequence as it is now.", OpenApiSchemas.Sequence),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapDelete("/v1/sequences/{name}", RemoveAsync)
            .WithApiDocsAndValidation(
                RemoveAsync,
                "sequences",
                "removeSequence",
                "Removes a sequence and its keys. Its name comes back only when it is created again.",
                name,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeResponse(204, "It was removed."),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private async Task GetAsync(HttpContext context)
    {
        if (!TryGetRouteNameOrWriteProblem(context, out var name))
        {
            return;
        }

        WriteResponse(
            context,
            name,
            await frontEnd.ReadStateOrWriteProblemAsync(context, state => FindSequence(state, name))
        );
    }

    private static void WriteResponse(HttpContext context, string name, SequenceLookupResult? found)
    {
        if (found is { Exists: false })
        {
            CommandProblemFactory.UnknownSequence(name).Write(context.Response);
        }
        else if (found is not null)
        {
            JsonResponse.Write(context.Response, writer => WriteProperties(writer, found));
        }
    }

    private static SequenceLookupResult FindSequence(OrdoState state, string name) =>
        new(state.Sequences.TryGet(name, out var sequence), sequence, state.Registers.DescribeRegister(name));

    private static void WriteProperties(Utf8JsonWriter writer, SequenceLookupResult found)
    {
        WriteProperties(
            writer,
            found.Sequence.Name,
            found.Sequence.LastId,
            found.Sequence.Step,
            found.Sequence.IdempotencyKeyRetentionMs
        );
        if (found.Register is { } register)
        {
            RegisterFormatter.WriteJson(writer, register);
        }
    }

    private async Task CreateAsync(HttpContext context)
    {
        if (
            TryGetRouteNameOrWriteProblem(context, out var name)
            && await frontEnd.SubmitOrWriteProblemAsync<Command>(context, name, SequenceBodyParser.TryReadCreateBody)
                is { } result
        )
        {
            context.Response.StatusCode = result.AlreadyExisted
                ? StatusCodes.Status200OK
                : StatusCodes.Status201Created;
            context.Response.Headers.Location = $"/v1/sequences/{name}";
            var view = new SequenceState(
                name,
                result.SequenceStart,
                result.SequenceStep,
                result.LastIdOrOffset,
                result.IdempotencyKeyRetentionMs
            );
            var register = await frontEnd.MemberHost.ReadAsync(
                state => state.Registers.DescribeRegister(name),
                local: true,
                frontEnd.RequestTimeout
            ); // Which has it by now.
            JsonResponse.Write(context.Response, writer =>
            {
                WriteProperties(writer, new SequenceLookupResult(Exists: true, view, register.Value));
                if (result.FirstIdOrOffset > 0)
                {
                    writer.WriteNumber("removedNext", result.FirstIdOrOffset);
                }
            });
        }
    }

    private async Task UpdateAsync(HttpContext context)
    {
        if (
            TryGetRouteNameOrWriteProblem(context, out var name)
            && await frontEnd.SubmitOrWriteProblemAsync<Command>(context, name, SequenceBodyParser.TryReadUpdateBody)
                is not null
        )
        {
            WriteResponse(
                context,
                name,
                await frontEnd.ReadLocalStateOrAbortAsync(context, state => FindSequence(state, name))
            ); // This member's own state has the change.
        }
    }

    private async Task RemoveAsync(HttpContext context)
    {
        if (TryGetRouteNameOrWriteProblem(context, out var name))
        {
            await frontEnd.SubmitAndRespondNoContentAsync(context, new RemoveSequenceCommand(name));
        }
    }

    /// <summary>The name in the path; false when it cannot be one, and then the problem is written.</summary>
    internal static bool TryGetRouteNameOrWriteProblem(HttpContext context, out string name, string kind = "sequence")
    {
        name = (string)context.Request.RouteValues["name"]!;
        if (ResourceNameRules.Validate(name, kind) is not { } error)
        {
            return true;
        }

        HttpProblem.Invalid(error).Write(context.Response);
        return false;
    }

    private static void WriteProperties(Utf8JsonWriter writer, string name, long last, long step, long keyRetentionMs)
    {
        writer.WriteString("name", name);
        writer.WriteNumber("last", last);
        writer.WriteNumber("step", step);
        writer.WriteNumber("keyRetentionMs", keyRetentionMs);
    }

    private sealed record SequenceLookupResult(bool Exists, SequenceState Sequence, RegisterDescription? Register);
}
