using System.Buffers;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary><c>/v1/access</c>: who may do what. A token never comes here, only its hash.</summary>
internal sealed class AccessRoutes(MemberFace face)
{
    private const string Allowed =
        """The body is like {"tokenSha256":"64 hexadecimal digits","read":["prefix"],"take":[],"admin":[],"quotaPercent":25}, each optional; an empty prefix stands for everything.""";

    private static readonly string[] Names = ["tokenSha256", "read", "take", "admin"];

    public void Map(IEndpointRouteBuilder routes)
    {
        var name = Describe.InPath("name", Schemas.Name, "The user.");
        routes
            .MapGet("/v1/access", ListAsync)
            .NeedsRight(Right.Admin)
            .As(
                ListAsync,
                "access",
                "listUsers",
                "Who may do what; without users everybody may do everything.",
                Describe.InReadLevel(),
                Describe.Answers(200, "By name.", Schemas.Users),
                Describe.Refuses(400, 503)
            );
        routes
            .MapPut("/v1/access/{name}", SetAsync)
            .NeedsRight(Right.Admin, onEverything: true)
            .As(
                SetAsync,
                "access",
                "setUser",
                "Gives a user rights instead of those it had. The first user must be an admin on everything.",
                name,
                Describe.InSession(),
                Describe.Body(Schemas.UserBody),
                Describe.Answers(200, "It holds for every member.", Schemas.User),
                Describe.Refuses(400, 409, 413, 415, 503, 504)
            );
        routes
            .MapDelete("/v1/access/{name}", RemoveAsync)
            .NeedsRight(Right.Admin, onEverything: true)
            .As(
                RemoveAsync,
                "access",
                "removeUser",
                "Takes all rights from a user.",
                name,
                Describe.InSession(),
                Describe.Answers(204, "It was removed."),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private async Task ListAsync(HttpContext context)
    {
        if (await face.ReadAsync(context, state => state.Access.Users) is { } users)
        {
            Json.Write(context.Response, writer =>
            {
                writer.WriteStartArray("users");
                foreach (var user in users)
                {
                    writer.WriteStartObject();
                    Write(writer, user);
                    writer.WriteEndObject();
                }

                writer.WriteEndArray();
            });
        }
    }

    private async Task SetAsync(HttpContext context)
    {
        var name = (string)context.Request.RouteValues["name"]!;
        if (await face.SubmitAsync<SetAccessCommand>(context, name, TryRead) is not null)
        {
            // This is not an authorized read, because an admin may just have replaced the token of this request.
            var user = face.Host.Users.FirstOrDefault(user => user.Name == name) ?? new AccessUser(name, default, []);
            Json.Write(context.Response, writer => Write(writer, user));
        }
    }

    private Task RemoveAsync(HttpContext context) =>
        face.CarryOutAsync(context, new SetAccessCommand((string)context.Request.RouteValues["name"]!, default, []));

    private static bool TryRead(
        string name,
        ReadOnlySequence<byte> json,
        out SetAccessCommand command,
        out Problem problem
    )
    {
        command = new SetAccessCommand(name, default, []);
        var wrong = TryRead(json, ref command) && command.Rules.Count > 0 ? command.Check() : Allowed;
        problem = wrong is null ? default : Problem.Invalid(wrong);
        return wrong is null;
    }

    private static bool TryRead(ReadOnlySequence<byte> json, ref SetAccessCommand command)
    {
        try
        {
            using var body = JsonDocument.Parse(json);
            var rules = new List<AccessRule>();
            foreach (var member in body.RootElement.EnumerateObject())
            {
                var place = Array.IndexOf(Names, member.Name);
                if (place == 0)
                {
                    command = command with { Digest = Convert.FromHexString(member.Value.GetString()!) };
                }
                else if (place > 0)
                {
                    rules.AddRange(
                        member
                            .Value.EnumerateArray()
                            .Select(prefix => new AccessRule((Right)place, prefix.GetString()!))
                    );
                }
                else if (member.Name == "quotaPercent" && member.Value.GetInt32() is > 0 and var percent)
                {
                    command = command with { QuotaPercent = percent };
                }
                else
                {
                    return false;
                }
            }

            command = command with { Rules = rules };
            return rules.TrueForAll(rule => rule.Prefix is not null);
        }
        catch (Exception failure)
            when (failure is JsonException or InvalidOperationException or FormatException or ArgumentNullException)
        {
            return false;
        }
    }

    private static void Write(Utf8JsonWriter writer, AccessUser user)
    {
        writer.WriteString("name", user.Name);
        writer.WriteBoolean("hasToken", !user.Digest.IsEmpty);
        foreach (var right in new[] { Right.Read, Right.Take, Right.Admin })
        {
            writer.WriteStartArray(Names[(int)right]);
            foreach (var rule in user.Rules.Where(rule => rule.Right == right))
            {
                writer.WriteStringValue(rule.Prefix);
            }

            writer.WriteEndArray();
        }

        writer.WriteNumber("quotaPercent", user.EffectiveQuotaPercent);
    }
}
