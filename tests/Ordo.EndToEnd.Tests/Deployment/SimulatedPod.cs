using System.Text;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>Runs the container of a pod on a host of the testbed, in place of a kubelet.</summary>
/// <remarks>The container has the pod's user, variables and files, and can write only to its volume claims.</remarks>
internal sealed class SimulatedPod(KubernetesControlPlane kubernetes, MultiHostTestbed testbed, int host, JsonNode pod)
{
    private string _launcher = "";

    private JsonNode Container => pod["spec"]!["containers"]![0]!;

    private int UserId => (int)pod["spec"]!["securityContext"]!["runAsUser"]!;

    public string Command => string.Join(' ', Container["command"]!.AsArray());

    /// <summary>The entry that the DNS of Kubernetes would have, as a line for /etc/hosts.</summary>
    public string DnsEntry => $"10.0.0.{host} {pod["spec"]!["hostname"]}.{pod["spec"]!["subdomain"]}.ordo.svc";

    public async Task PrepareAsync()
    {
        File.WriteAllText(testbed.GetPath(host, "/root/ordo"), MultiHostTestbed.OrdoLauncherScriptText);
        // The redirection of a command's input needs the operator's token file on this host.
        File.WriteAllText(testbed.GetPath(host, "/admin.token"), File.ReadAllText(kubernetes.Folder["admin.token"]));
        await RunAsRootAsync("install ordo /usr/local/bin; chmod go-w /tmp");
        foreach (var mount in Container["volumeMounts"]!.AsArray())
        {
            var volume = pod["spec"]!["volumes"]!
                .AsArray()
                .Single(volume => $"{volume!["name"]}" == $"{mount!["name"]}");
            await MountAsync(volume!, $"{mount!["mountPath"]}");
        }

        var variables = new Dictionary<string, string>();
        foreach (var variable in Container["env"]!.AsArray())
        {
            variables[$"{variable!["name"]}"] = await ResolveAsync(variable, variables);
        }

        var assignments = variables.Select(variable => $"'{variable.Key}={variable.Value}'");
        _launcher =
            $"cd /; setpriv --reuid={UserId} --regid={UserId} --clear-groups env {string.Join(' ', assignments)}";
    }

    public Task StartAsync() => RunAsRootAsync($"{_launcher} {Command} > /root/log 2>&1 &");

    public string ReadLog() => File.ReadAllText(testbed.GetPath(host, "/root/log"));

    public Task<ProcessResult> ExecAsync(string command) => testbed.RunShellOnHostAsync(host, $"{_launcher} {command}");

    /// <summary>Runs the CLI with the admin token on its standard input, as the guide does.</summary>
    public Task<ProcessResult> ExecAsAdminAsync(string command) =>
        ExecAsync($"sh -c 'cat admin.token | {command} --token-file /dev/stdin'");

    public async Task<bool> PassesAsync(string probe)
    {
        var get = Container[probe]!["httpGet"]!;
        var port = Container["ports"]!.AsArray().Single(port => $"{port!["name"]}" == $"{get["port"]}")!;
        var url = $"{get["scheme"]}://10.0.0.{host}:{port["containerPort"]}{get["path"]}";
        return (await testbed.RunShellOnHostAsync(host, $"curl --fail --silent --insecure {url}")).ExitCode == 0;
    }

    private static string Decode(JsonNode? base64) => Encoding.UTF8.GetString(Convert.FromBase64String($"{base64}"));

    private async Task MountAsync(JsonNode volume, string path)
    {
        var folder = Directory.CreateDirectory(testbed.GetPath(host, path)).FullName;
        if (volume["persistentVolumeClaim"] is not null || volume["emptyDir"] is not null)
        {
            await RunAsRootAsync($"chown {UserId} {path}");
            return;
        }

        var secret = volume["secret"];
        var source = await kubernetes.GetAsync(
            secret is null ? $"configmap/{volume["configMap"]!["name"]}" : $"secret/{secret["secretName"]}"
        );
        foreach (var (key, value) in source["data"]!.AsObject())
        {
            if (secret?["items"]?.AsArray().Any(item => $"{item!["key"]}" == key) != false)
            {
                File.WriteAllText(Path.Combine(folder, key), secret is null ? $"{value}" : Decode(value));
            }
        }
    }

    private async Task<string> ResolveAsync(JsonNode variable, Dictionary<string, string> earlier)
    {
        if (variable["valueFrom"]?["secretKeyRef"] is { } secret)
        {
            return Decode((await kubernetes.GetAsync($"secret/{secret["name"]}"))["data"]![$"{secret["key"]}"]);
        }

        if (variable["valueFrom"]?["fieldRef"] is { } field)
        {
            var label = $"{field["fieldPath"]}".Split('\'')[1];
            return $"{pod["metadata"]!["labels"]![label]}";
        }

        return earlier.Aggregate($"{variable["value"]}", (text, other) =>
            text.Replace($"$({other.Key})", other.Value, StringComparison.Ordinal)
        );
    }

    private async Task RunAsRootAsync(string script) =>
        (await testbed.RunShellOnHostAsync(host, script)).AssertSuccess();
}
