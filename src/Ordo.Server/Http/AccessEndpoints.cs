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
internal sealed class AccessEndpoints(HttpFrontEnd frontEnd)
{
    private const string InvalidBodyMessage =
        """The body is like {"tokenSha256":"64 hexadecimal digits","read":["prefix"],"write":[],"admin":[],"quotaPercent":25}, each optional; an empty prefix stands for everything.""";

    private static readonly string[] BodyPropertyNames = ["tokenSha256", "read", "write", "admin"];

    public void Map(IEndpointRouteBuilder routes)
    {
        var name = ApiDocs.PathParameter("name", OpenApiSchemas.ResourceName, "The user.");
        routes
            .MapGet("/v1/access", ListUsersAsync)
            .RequirePermission(Permission.Admin)
            .WithApiDocsAndValidation(
                ListUsersAsync,
                "access",
                "listUsers",
                "Who may do what; without users everybody may do everything.",
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(200, "By name.", OpenApiSchemas.UserList),
                ApiDocs.ProblemResponses(400, 503)
            );
        routes
            .MapPut("/v1/access/{name}", SetUserAsync)
            .RequirePermission(Permission.Admin, onAllNames: true)
            .WithApiDocsAndValidation(
                SetUserAsync,
                "access",
                "setUser",
                "Gives a user rights instead of those it had. The first user must be an admin on everything.",
                name,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.SetUserRequest),
                ApiDocs.DescribeResponse(200, "It holds for every member.", OpenApiSchemas.User),
                ApiDocs.ProblemResponses(400, 409, 413, 415, 503, 504)
            );
        routes
            .MapDelete("/v1/access/{name}", RemoveUserAsync)
            .RequirePermission(Permission.Admin, onAllNames: true)
            .WithApiDocsAndValidation(
                RemoveUserAsync,
                "access",
                "removeUser",
                "Takes all rights from a user.",
                name,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeResponse(204, "It was removed."),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private async Task ListUsersAsync(HttpContext context)
    {
        if (await frontEnd.ReadStateOrWriteProblemAsync(context, state => state.AccessControl.Users) is { } users)
        {
            JsonResponse.Write(context.Response, writer =>
            {
                writer.WriteStartArray("users");
                foreach (var user in users)
                {
                    writer.WriteStartObject();
                    WriteUser(writer, user);
                    writer.WriteEndObject();
                }

                writer.WriteEndArray();
            });
        }
    }

    private async Task SetUserAsync(HttpContext context)
    {
        var name = (string)context.Request.RouteValues["name"]!;
        if (await frontEnd.SubmitOrWriteProblemAsync<SetAccessCommand>(context, name, TryReadBody) is not null)
        {
            // This is not an authorized read, because an admin may just have replaced the token of this request.
            var user = frontEnd.MemberHost.Users.FirstOrDefault(user => user.Name == name)
                ?? new AccessUser(name, default, []);
            JsonResponse.Write(context.Response, writer => WriteUser(writer, user));
        }
    }

    private Task RemoveUserAsync(HttpContext context) =>
        frontEnd.SubmitAndRespondNoContentAsync(
            context,
            new SetAccessCommand((string)context.Request.RouteValues["name"]!, default, [])
        );

    private static bool TryReadBody(
        string name,
        ReadOnlySequence<byte> json,
        out SetAccessCommand command,
        out HttpProblem problem
    )
    {
        command = new SetAccessCommand(name, default, []);
        var error =
            TryParseUser(json, ref command) && command.Rules.Count > 0 ? command.Validate() : InvalidBodyMessage;
        problem = error is null ? default : HttpProblem.Invalid(error);
        return error is null;
    }

    private static bool TryParseUser(ReadOnlySequence<byte> json, ref SetAccessCommand command)
    {
        try
        {
            using var body = JsonDocument.Parse(json);
            var rules = new List<AccessRule>();
            foreach (var property in body.RootElement.EnumerateObject())
            {
                var index = Array.IndexOf(BodyPropertyNames, property.Name);
                if (index == 0)
                {
                    command = command with { TokenHash = Convert.FromHexString(property.Value.GetString()!) };
                }
                else if (index > 0)
                {
                    rules.AddRange(
                        property
                            .Value.EnumerateArray()
                            .Select(prefix => new AccessRule((Permission)index, prefix.GetString()!))
                    );
                }
                else if (property.Name == "quotaPercent" && property.Value.GetInt32() is > 0 and var percent)
                {
                    command = command with { QuotaPercent = percent };
                }
                else
                {
                    return false;
                }
            }

            command = command with { Rules = rules };
            return rules.TrueForAll(rule => rule.NamePrefix is not null);
        }
        catch (Exception failure)
            when (failure is JsonException or InvalidOperationException or FormatException or ArgumentNullException)
        {
            return false;
        }
    }

    private static void WriteUser(Utf8JsonWriter writer, AccessUser user)
    {
        writer.WriteString("name", user.Name);
        writer.WriteBoolean("hasToken", !user.TokenHash.IsEmpty);
        foreach (var permission in new[] { Permission.Read, Permission.Write, Permission.Admin })
        {
            writer.WriteStartArray(BodyPropertyNames[(int)permission]);
            foreach (var rule in user.Rules.Where(rule => rule.Permission == permission))
            {
                writer.WriteStringValue(rule.NamePrefix);
            }

            writer.WriteEndArray();
        }

        writer.WriteNumber("quotaPercent", user.EffectiveQuotaPercent);
    }
}
