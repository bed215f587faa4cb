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
internal sealed class SequenceRoutes(MemberFace face)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var list = new NamedList<SequenceView>(
            face,
            "sequence",
            static (state, after, limit) => state.Sequences.List(after, limit),
            static sequence => sequence.Name,
            static (writer, sequence) =>
                WriteMembers(writer, sequence.Name, sequence.Last, sequence.Step, sequence.KeyRetentionMs)
        );
        var name = Describe.InPath("name", Schemas.Name, "The sequence.");
        routes
            .MapGet("/v1/sequences", list.AnswerAsync)
            .As(
                list.AnswerAsync,
                "sequences",
                "listSequences",
                "The sequences in ordinal order of their names.",
                Describe.InQuery("after", Schemas.Text, "Only names behind this one."),
                Describe.InQuery("limit", Schemas.Positive, "At most so many; all when it is not given."),
                Describe.InReadLevel(),
                Describe.Answers(
                    200,
                    "The sequences. A long list is read while it is sent: each sequence that was there all the while is in it once, with an id as late as its last one when the request came, or later.",
                    Schemas.SequenceList
                ),
                Describe.Refuses(400, 503)
            );
        routes
            .MapGet("/v1/sequences/{name}", ShowAsync)
            .As(
                ShowAsync,
                "sequences",
                "showSequence",
                "One sequence.",
                name,
                Describe.InReadLevel(),
                Describe.Answers(
                    200,
                    "The sequence; last is one step before its start when no id was given.",
                    Schemas.Sequence
                ),
                Describe.Refuses(400, 404, 503)
            );
        routes
            .MapPut("/v1/sequences/{name}", CreateAsync)
            .NeedsRight(Right.Take)
            .As(
                CreateAsync,
                "sequences",
                "createSequence",
                "Creates a sequence: of ids, or with a format of numbers as people print them.",
                name,
                Describe.InSession(),
                Describe.Body(Schemas.CreationBody),
                Describe.Answers(201, "It was created.", Schemas.Creation),
                Describe.Answers(200, "It was there, just as asked for.", Schemas.Sequence),
                Describe.Refuses(400, 409, 413, 415, 503, 504)
            );
        routes
            .MapPatch("/v1/sequences/{name}", ChangeAsync)
            .As(
                ChangeAsync,
                "sequences",
                "changeSequence",
                "Changes how long a sequence keeps the keys that come from now on, or how its numbers are printed from the next period on.",
                name,
                Describe.InSession(),
                Describe.Body(Schemas.ChangeBody),
                Describe.Answers(200, "The sequence as it is now.", Schemas.Sequence),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapDelete("/v1/sequences/{name}", RemoveAsync)
            .As(
                RemoveAsync,
                "sequences",
                "removeSequence",
                "Removes a sequence and its keys. Its name comes back only when it is created again.",
                name,
                Describe.InSession(),
                Describe.Answers(204, "It was removed."),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private async Task ShowAsync(HttpContext context)
    {
        if (!TryName(context, out var name))
        {
            return;
        }

        Answer(context, name, await face.ReadAsync(context, state => Find(state, name)));
    }

    private static void Answer(HttpContext context, string name, Found? found)
    {
        if (found is { Exists: false })
        {
            CommandProblem.UnknownSequence(name).Write(context.Response);
        }
        else if (found is not null)
        {
            Json.Write(context.Response, writer => WriteMembers(writer, found));
        }
    }

    private static Found Find(OrdoState state, string name) =>
        new(state.Sequences.TryGet(name, out var sequence), sequence, state.Registers.Describe(name));

    private static void WriteMembers(Utf8JsonWriter writer, Found found)
    {
        WriteMembers(writer, found.Value.Name, found.Value.Last, found.Value.Step, found.Value.KeyRetentionMs);
        if (found.Register is { } register)
        {
            RegisterJson.Write(writer, register);
        }
    }

    private async Task CreateAsync(HttpContext context)
    {
        if (
            TryName(context, out var name)
            && await face.SubmitAsync<Command>(context, name, SequenceBody.TryReadCreation) is { } result
        )
        {
            context.Response.StatusCode = result.Existed ? StatusCodes.Status200OK : StatusCodes.Status201Created;
            context.Response.Headers.Location = $"/v1/sequences/{name}";
            var view = new SequenceView(name, result.Start, result.Step, result.Last, result.KeyRetentionMs);
            var register = await face.Host.ReadAsync(
                state => state.Registers.Describe(name),
                local: true,
                face.Deadline
            ); // Which has it by now.
            Json.Write(context.Response, writer =>
            {
                WriteMembers(writer, new Found(Exists: true, view, register.Value));
                if (result.First > 0)
                {
                    writer.WriteNumber("removedNext", result.First);
                }
            });
        }
    }

    private async Task ChangeAsync(HttpContext context)
    {
        if (
            TryName(context, out var name)
            && await face.SubmitAsync<Command>(context, name, SequenceBody.TryReadChange) is not null
        )
        {
            Answer(context, name, await face.ReadOnAsync(context, state => Find(state, name))); // This member's own state has the change.
        }
    }

    private async Task RemoveAsync(HttpContext context)
    {
        if (TryName(context, out var name))
        {
            await face.CarryOutAsync(context, new RemoveSequenceCommand(name));
        }
    }

    /// <summary>The name in the path; false when it cannot be one, and then the problem is written.</summary>
    internal static bool TryName(HttpContext context, out string name, string of = "sequence")
    {
        name = (string)context.Request.RouteValues["name"]!;
        if (SequenceName.Check(name, of) is not { } wrong)
        {
            return true;
        }

        Problem.Invalid(wrong).Write(context.Response);
        return false;
    }

    private static void WriteMembers(Utf8JsonWriter writer, string name, long last, long step, long keyRetentionMs)
    {
        writer.WriteString("name", name);
        writer.WriteNumber("last", last);
        writer.WriteNumber("step", step);
        writer.WriteNumber("keyRetentionMs", keyRetentionMs);
    }

    private sealed record Found(bool Exists, SequenceView Value, RegisterView? Register);
}
