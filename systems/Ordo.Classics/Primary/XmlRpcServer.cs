using System.Net;
using System.Xml;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Classics.Primary;

/// <summary>A port that serves XML-RPC in the same way as the server in Python's standard library.</summary>
internal static class XmlRpcServer
{
    /// <summary>Returns the result of a call, or throws an <see cref="XmlRpcFaultException"/>.</summary>
    public delegate Task<object?> CallHandler(XmlRpcCall call, CancellationToken cancellation);

    /// <exception cref="ListenException">The port is taken, or the address does not belong to this machine.</exception>
    public static async Task<KestrelHost> ListenAsync(
        IPEndPoint address,
        CallHandler handler,
        CancellationToken cancellation,
        int maxBodyBytes = 64 * 1024
    )
    {
        var host = new KestrelHost();
        host.ConfigureLimits(limits => limits.MaxRequestBodySize = maxBodyBytes);
        host.ListenHttp(address);
        host.MapRoutes(app => app.Run(context => HandleRequestAsync(context, handler, host.StoppingToken)));
        await host.StartAsync(cancellation);
        return host;
    }

    private static async Task HandleRequestAsync(HttpContext context, CallHandler handler, CancellationToken stopping)
    {
        if (!HttpMethods.IsPost(context.Request.Method))
        {
            context.Response.StatusCode = StatusCodes.Status501NotImplemented;
            return;
        }

        using var linkedCancellation = CancellationTokenSource.CreateLinkedTokenSource(
            context.RequestAborted,
            stopping
        );
        try
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body, linkedCancellation.Token);
            var response = await InvokeHandlerAsync(body.ToArray(), handler, linkedCancellation.Token);
            context.Response.ContentType = XmlRpc.ContentType;
            context.Response.ContentLength = response.Length;
            await context.Response.Body.WriteAsync(response, linkedCancellation.Token);
        }
        catch (BadHttpRequestException error)
        {
            context.Response.StatusCode = error.StatusCode;
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            context.Abort(); // The caller has gone, or the server is stopping.
        }
    }

    private static async Task<byte[]> InvokeHandlerAsync(
        byte[] body,
        CallHandler handler,
        CancellationToken cancellation
    )
    {
        try
        {
            return XmlRpc.WriteResponse(await handler(XmlRpc.ReadCall(body), cancellation));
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
}
