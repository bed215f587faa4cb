using System.Collections.Frozen;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing.Patterns;
using Ordo.Protocol.V1;
using Ordo.Server.Json;

namespace Ordo.Server.Http;

/// <summary>Builds the request of an operation from the body, path, query and headers of an HTTP request.</summary>
/// <remarks>
/// Every field that has a text form can be sent in the query instead of the body. That includes the fields of a nested
/// message, so <c>?last=5</c> means <c>{"start":{"last":5}}</c>. The fence and the session have headers instead.
/// </remarks>
internal sealed class RequestBinder
{
    /// <summary>The query parameter that selects how 64-bit integers appear in the response.</summary>
    public const string Int64Parameter = "int64";

    private readonly RestRoute _route;

    public RequestBinder(RestRoute route)
    {
        _route = route;
        var type = route.Operation.Rpc.InputType;
        Fields = [.. ApiJson.GetFields(type).Where(field => !route.OmittedFields.Contains(field.JsonName))];
        PathFields =
        [
            .. RoutePatternFactory
                .Parse(route.Pattern)
                .Parameters.Select(parameter =>
                    (Fields.Single(field => field.JsonName == parameter.Name), parameter.IsCatchAll)
                ),
        ];
        QueryFields = Fields
            .Except(PathFields.Select(parameter => parameter.Field))
            .Where(field => !field.Is<Fence>() && !field.Is<SessionRequest>() && !IsExpectedObject(field))
            .SelectMany(Flatten)
            .Where(parameter => !FieldBinder.IsObject(parameter.Field))
            .GroupBy(parameter => parameter.Field.JsonName)
            .Where(sameName => sameName.Count() == 1) // An ambiguous field needs the body.
            .ToDictionary(sameName => sameName.Key, sameName => sameName.Single(), StringComparer.OrdinalIgnoreCase);
        Headers = route.IsWrite ? new HeaderBinder(type, route.OmittedFields) : null;
    }

    /// <summary>The fields that a JSON body can have.</summary>
    public IReadOnlyList<FieldDescriptor> Fields { get; }

    public (FieldDescriptor Field, bool IsCatchAll)[] PathFields { get; }

    /// <summary>The query parameters. A field of a nested message comes with the field that holds the message.</summary>
    public IReadOnlyDictionary<string, (FieldDescriptor? Parent, FieldDescriptor Field)> QueryFields { get; }

    /// <summary>Null for a read, which ignores the headers that concern writes.</summary>
    public HeaderBinder? Headers { get; }

    public static Int64Form GetInt64Form(HttpRequest http) =>
        (http.QueryString.HasValue ? http.Query[Int64Parameter].ToString() : "") switch
        {
            "number" => Int64Form.AlwaysNumber,
            "string" => Int64Form.AlwaysString,
            _ => Int64Form.Safe,
        };

    /// <summary>Reads the names and keys "." and "..", which are followed by a space in a URL.</summary>
    /// <remarks>
    /// Clients and servers remove those segments from a URL, even if the dots are percent-encoded (RFC 3986, section
    /// 6.2.2). No name or key contains a space, so this form is never ambiguous.
    /// </remarks>
    public static string UnescapeDots(string parameter) => parameter is ". " or ".. " ? parameter[..^1] : parameter;

    /// <exception cref="BindingException">The HTTP request does not describe a request of the operation.</exception>
    public async ValueTask<IMessage> BindAsync(HttpRequest http)
    {
        var request = FieldBinder.CreateMessage(_route.Operation.Rpc.InputType);
        IReadOnlySet<FieldDescriptor> bodyFields = FrozenSet<FieldDescriptor>.Empty;
        if (_route is { IsWrite: true, HasRawBody: false })
        {
            var json = await RequestBody.ReadJsonAsync(http, _route.MaxJsonBytes ?? RestRoute.DefaultMaxJsonBytes);
            if (json.Length > 0)
            {
                bodyFields = JsonBinder.Bind(http, json, request, Fields);
            }
        }

        BindPath(http, request);
        Headers?.Bind(http.Headers, request);
        if (http.QueryString.HasValue)
        {
            BindQuery(http.Query, request, bodyFields);
        }

        return request;
    }

    /// <summary>Such a condition needs the body, because its fields have the same names as the new values.</summary>
    private static bool IsExpectedObject(FieldDescriptor field) =>
        FieldBinder.IsObject(field) && field.Name.StartsWith("expected_", StringComparison.Ordinal);

    private static IEnumerable<(FieldDescriptor? Parent, FieldDescriptor Field)> Flatten(FieldDescriptor field) =>
        FieldBinder.IsObject(field) && !field.IsRepeated
            ? ApiJson.GetFields(field.MessageType).Select(inner => ((FieldDescriptor?)field, inner))
            : [(null, field)];

    private static IMessage GetOrCreate(IMessage request, FieldDescriptor field)
    {
        if (!field.Accessor.HasValue(request))
        {
            FieldBinder.Set(request, field, FieldBinder.CreateMessage(field.MessageType));
        }

        return (IMessage)field.Accessor.GetValue(request);
    }

    private void BindPath(HttpRequest http, IMessage request)
    {
        foreach (var (field, isCatchAll) in PathFields)
        {
            var text = http.RouteValues[field.JsonName] as string ?? "";
            if (isCatchAll)
            {
                text = CatchAllParameter.Decode(http, text);
            }

            // A node's path has no leading slash in a URL, unless the client has inserted a path from a response.
            if (field.Name == "path" && !text.StartsWith('/'))
            {
                text = $"/{text}";
            }

            FieldBinder.Set(request, field, FieldBinder.Parse(field, UnescapeDots(text)));
        }
    }

    private void BindQuery(IQueryCollection query, IMessage request, IReadOnlySet<FieldDescriptor> bodyFields)
    {
        foreach (var (name, values) in query)
        {
            if (!QueryFields.TryGetValue(name, out var parameter))
            {
                ValidateOtherParameter(name, values.ToString());
                continue;
            }

            if (values.Count > 1 && !parameter.Field.IsRepeated)
            {
                throw BindingException.Invalid($"The query parameter '{name}' is repeated. Send it once.");
            }

            // An unset variable must not grant a permission on all names (?admin=$PREFIX), or erase data.
            if (
                parameter.Field is { IsRepeated: true, FieldType: FieldType.String } or { FieldType: FieldType.Bytes }
                && values.Contains("")
            )
            {
                throw BindingException.InvalidValue(name, "", "a string that is not empty, or a JSON body");
            }

            var message = parameter.Parent is null ? request : GetOrCreate(request, parameter.Parent);
            foreach (var text in values)
            {
                var value = FieldBinder.Parse(parameter.Field, text ?? "");
                FieldBinder.Set(message, parameter.Field, value, wasSent: bodyFields.Contains(parameter.Field));
            }
        }
    }

    private void ValidateOtherParameter(string name, string text)
    {
        if (name == Int64Parameter)
        {
            RequireEither("number", "string");
        }
        else if (_route.Flags.Contains(name))
        {
            RequireEither("true", "false");
        }
        else if (!_route.IgnoresUnknownParameters)
        {
            var allowed = string.Join(", ", [.. QueryFields.Keys, .. _route.Flags, Int64Parameter]);
            throw BindingException.Invalid(
                $"Unknown query parameter {ClientInputText.QuoteAndTruncate(name)}. Allowed parameters: {allowed}."
            );
        }

        void RequireEither(string first, string second)
        {
            if (text != first && text != second)
            {
                throw BindingException.InvalidValue(name, text, $"{first} or {second}");
            }
        }
    }
}
