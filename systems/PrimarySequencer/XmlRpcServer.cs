using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Xml;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.CommandLine;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>A port that serves XML-RPC in the same way as the server in Python's standard library.</summary>
internal sealed class XmlRpcServer
{
    private readonly CallHandler _handler;
    private readonly CancellationToken _stopping;

    /// <summary>Clients send the same bytes for every ID, so a repeated body is not parsed again.</summary>
    private ParsedCall? _lastCall;

    private XmlRpcServer(CallHandler handler, CancellationToken stopping) =>
        (_handler, _stopping) = (handler, stopping);

    /// <summary>Returns the result of a call, or throws an <see cref="XmlRpcFaultException"/>.</summary>
    public delegate Task<object?> CallHandler(XmlRpcCall call, CancellationToken cancellation);

    /// <exception cref="ListenException">The port is taken, or the address does not belong to this machine.</exception>
    public static async Task<KestrelHost> ListenAsync(
        IPEndPoint address,
        CallHandler handler,
        CancellationToken cancellation
    )
    {
        var host = new KestrelHost();
        var server = new XmlRpcServer(handler, host.StoppingToken);
        host.ConfigureLimits(limits => limits.MaxRequestBodySize = XmlRpc.MaxBodyBytes);
        host.ListenHttp(address);
        host.MapRoutes(app => app.Run(server.HandleRequestAsync));
        await host.StartAsync(cancellation);
        return host;
    }

    private async Task HandleRequestAsync(HttpContext context)
    {
        if (!HttpMethods.IsPost(context.Request.Method))
        {
            context.Response.StatusCode = StatusCodes.Status501NotImplemented;
            await context.Response.WriteAsync("This port serves XML-RPC. Use POST.\n", _stopping);
            return;
        }

        try
        {
            var body = await ReadBodyAsync(context.Request.BodyReader);
            var response = await InvokeHandlerAsync(body);
            context.Response.ContentType = XmlRpc.ContentType;
            context.Response.ContentLength = response.Length;
            await context.Response.BodyWriter.WriteAsync(response, _stopping);
        }
        catch (BadHttpRequestException error)
        {
            context.Response.StatusCode = error.StatusCode;
            await context.Response.WriteAsync($"{error.Message}\n", _stopping);
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            context.Abort(); // The caller has gone, or the server is stopping.
        }
    }

    private async ValueTask<byte[]> ReadBodyAsync(PipeReader reader)
    {
        var result = await reader.ReadAsync(_stopping);
        while (!result.IsCompleted)
        {
            reader.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            result = await reader.ReadAsync(_stopping);
        }

        var body = result.Buffer.ToArray();
        reader.AdvanceTo(result.Buffer.End);
        return body;
    }

    private async Task<byte[]> InvokeHandlerAsync(byte[] body)
    {
        try
        {
            return XmlRpc.WriteResponse(await _handler(ParseCall(body), _stopping));
        }
        catch (XmlException error)
        {
            // The parser's error message may quote a character that is illegal in XML. Remove such characters from the
            // response.
            var reason = string.Concat(error.Message.Where(XmlConvert.IsXmlChar));
            return XmlRpc.WriteFault(new XmlRpcFaultException($"The body is not a valid XML-RPC call. {reason}"));
        }
        catch (XmlRpcFaultException fault)
        {
            return XmlRpc.WriteFault(fault);
        }
    }

    private XmlRpcCall ParseCall(byte[] body)
    {
        var parsed = _lastCall;
        if (parsed is null || !body.AsSpan().SequenceEqual(parsed.Body))
        {
            parsed = new ParsedCall(body, XmlRpc.ReadCall(body));
            _lastCall = parsed;
        }

        return parsed.Call;
    }

    private sealed record ParsedCall(byte[] Body, XmlRpcCall Call);
}
