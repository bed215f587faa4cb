using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>Answers a request; what it gives is added to the word that it succeeded.</summary>
/// <param name="words">What stood behind its name.</param>
internal delegate ValueTask<JsonObject> Method(string[] words);

/// <summary>
/// Requests as <c>GET /method/word/…</c>, answered with JSON and status 200 whatever they are.
/// </summary>
/// <param name="methods">Each by its name and the number of words that it takes.</param>
internal sealed class GetInterface(IReadOnlyDictionary<(string Name, int Words), Method> methods)
{
    /// <summary>For a method that takes any number of words.</summary>
    public const int Any = -1;

    private const string NoQuorum =
        "No quorum of the cluster responded (by default, two of the database and front ends 0 and 1).";

    /// <summary>Names stay as they are: the header below keeps browsers from reading an answer as a page.</summary>
    private static readonly JsonSerializerOptions Plain = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public async Task AnswerAsync(HttpContext context)
    {
        context.Response.Headers.XContentTypeOptions = "nosniff";
        context.Response.Headers.AccessControlAllowOrigin = "*"; // A page goes on here when its own server is gone.
        context.Response.ContentType = "application/json; charset=utf-8";
        var response = JsonSerializer.SerializeToUtf8Bytes(await AnswerAsync(context.Request.Path.Value!), Plain);
        context.Response.ContentLength = response.Length; // This is cheaper than chunked encoding.
        await context.Response.BodyWriter.WriteAsync(response, context.RequestAborted);
    }

    private async Task<JsonObject> AnswerAsync(string path)
    {
        // A slash stays encoded in a path; and clients name servers with and without the scheme.
        var words = path.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase)
            .Replace("http://", "", StringComparison.Ordinal)
            .Trim('/')
            .Split('/');
        try
        {
            var method = methods.GetValueOrDefault((words[0], words.Length - 1))
                ?? methods.GetValueOrDefault((words[0], Any))
                ?? throw new RequestException($"Invalid Request '{path}'");
            var answer = await method(words[1..]);
            answer.Insert(0, "response", "success");
            return answer;
        }
        catch (Exception failure) when (failure is RequestException or OrdoException)
        {
            var reason = failure switch
            {
                OrdoRefusedException => failure.Message,
                OrdoNotDoneException => $"{NoQuorum} Nothing was changed. Try again later.",
                OrdoUnknownException => $"{NoQuorum} The outcome is unknown. Read the value before you retry.",
                _ => failure.Message,
            };
            return new JsonObject { ["response"] = "failure", ["message"] = reason };
        }
    }
}
