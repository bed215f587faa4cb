using System.Net;
using System.Text;
using System.Xml;
using System.Xml.Linq;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Hosting;

namespace Ordo.Classics.Primary;

/// <summary>A port with one method of XML-RPC, which answers as the server in Python's standard library does.</summary>
internal sealed class XmlRpcPort(string method, Func<Task<XElement>> call)
{
    private const int MaxBody = 64 * 1024;

    /// <exception cref="PortException">The port is taken, or is none of this machine.</exception>
    public static async Task<ServerPorts> ListenAsync(
        IPEndPoint address,
        string method,
        Func<Task<XElement>> call,
        CancellationToken cancellation
    )
    {
        var port = new ServerPorts();
        port.Limit(limits => limits.MaxRequestBodySize = MaxBody);
        port.ListenWeb(address);
        port.Map(app => app.Run(new XmlRpcPort(method, call).ServeAsync));
        await port.StartAsync(cancellation);
        return port;
    }

    private async Task ServeAsync(HttpContext context)
    {
        if (!HttpMethods.IsPost(context.Request.Method))
        {
            context.Response.StatusCode = StatusCodes.Status501NotImplemented;
            return;
        }

        var answer = Encoding.UTF8.GetBytes(await AnswerAsync(context.Request.Body, context.RequestAborted));
        context.Response.ContentType = XmlRpc.ContentType;
        context.Response.ContentLength = answer.Length;
        await context.Response.Body.WriteAsync(answer, context.RequestAborted);
    }

    private async Task<string> AnswerAsync(Stream body, CancellationToken cancellation)
    {
        try
        {
            var asked = await XmlRpc.ReadCallAsync(body, cancellation);
            return asked == method
                ? XmlRpc.Answer(await call())
                : XmlRpc.Fault($"<class 'Exception'>:method \"{asked}\" is not supported");
        }
        catch (XmlException)
        {
            return XmlRpc.Fault("The body is no call of XML-RPC.");
        }
        catch (OrdoException failure)
        {
            return XmlRpc.Fault(failure.Message);
        }
    }
}
