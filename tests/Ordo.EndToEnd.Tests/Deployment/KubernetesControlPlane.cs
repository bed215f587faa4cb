using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>A real API server with the controllers that create pods. It enforces the restricted pod policy.</summary>
internal sealed class KubernetesControlPlane : IAsyncDisposable
{
    private const string Admission = """
        apiVersion: apiserver.config.k8s.io/v1
        kind: AdmissionConfiguration
        plugins:
          - name: PodSecurity
            configuration:
              apiVersion: pod-security.admission.config.k8s.io/v1
              kind: PodSecurityConfiguration
              defaults: { enforce: restricted }
        """;

    private readonly List<TestChildProcess> _servers = [];
    private EtcdTestCluster? _etcd;

    /// <summary>The working directory of all commands. It contains the chart as <c>helm</c>.</summary>
    public TemporaryFolder Folder { get; } = new();

    /// <summary>The address of the API server, which is also the issuer of its tokens.</summary>
    public string Url { get; private set; } = "";

    public async Task StartAsync()
    {
        var tools = await RunAsync("which helm kubectl kube-apiserver kube-controller-manager");
        Prerequisite.Require(tools.ExitCode == 0, "Helm and the servers of Kubernetes");
        _etcd = await EtcdTestCluster.StartAsync();
        var port = TestPortAllocator.AllocateTcp();
        Url = $"https://127.0.0.1:{port}";
        var token = Guid.NewGuid();
        SelfSignedCertificate.GeneratePemFiles(Folder.Path);
        File.WriteAllText(Folder["admission.yaml"], Admission);
        File.WriteAllText(Folder["tokens"], $"{token},test,test,system:masters");
        var setup = $"""
            cp -RL '{Repository.GetFullPath("deploy/helm")}' helm
            kubectl config set-cluster test --server={Url} --certificate-authority=certificate.pem
            kubectl config set-credentials test --token={token}
            kubectl config set-context test --cluster=test --user=test --namespace=ordo
            kubectl config use-context test
            """;
        (await RunAsync(setup)).AssertSuccess();

        var apiServer = $"""
            exec kube-apiserver --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port={port} \
              --etcd-servers={_etcd.Servers[0].ClientUrl} --endpoint-reconciler-type=none --token-auth-file=tokens \
              --tls-cert-file=certificate.pem --tls-private-key-file=key.pem --service-account-issuer={Url} \
              --service-account-key-file=certificate.pem --service-account-signing-key-file=key.pem \
              --authorization-mode=RBAC --admission-control-config-file=admission.yaml
            """;
        _servers.Add(Start(apiServer));
        await Eventually.TrueAsync("the API server is ready", async () =>
        {
            _servers[0].ThrowIfExited();
            return (await RunAsync("kubectl get --raw /readyz")).ExitCode == 0;
        });
        _servers.Add(
            Start(
                "exec kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false "
                    + "--controllers=statefulset,job,serviceaccount,garbagecollector,pvc-protection"
            )
        );
    }

    /// <summary>Lets the API server store a kind of custom object. It does not validate the object's fields.</summary>
    public async Task DefineKindAsync(string group, string kind)
    {
        var plural = $"{kind.ToLowerInvariant()}s";
        var definition = $$"""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: {{plural}}.{{group}} }
            spec:
              group: {{group}}
              scope: Namespaced
              names: { kind: {{kind}}, plural: {{plural}} }
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
            """;
        (
            await RunAsync("kubectl create -f -; kubectl wait --for=condition=Established crd --all", definition)
        ).AssertSuccess();
    }

    public async Task<ProcessResult> RunAsync(string script, string input = "")
    {
        await using var shell = Start(script);
        await shell.WriteAndCloseInputAsync(input);
        return await shell.WaitForResultAsync();
    }

    public async Task<JsonNode> GetAsync(string selection) =>
        JsonNode.Parse(string.Concat((await RunAsync($"kubectl get {selection} -o json")).AssertSuccess()))!;

    /// <summary>Waits until there are this many pods of a component of the chart.</summary>
    public async Task<JsonArray> WaitForPodsAsync(string component, int count)
    {
        JsonArray pods = [];
        await Eventually.TrueAsync($"there are {count} {component} pods", async () =>
        {
            pods = (await GetAsync($"pods -l app.kubernetes.io/component={component}"))["items"]!.AsArray();
            return pods.Count == count;
        });
        return pods;
    }

    public async ValueTask DisposeAsync()
    {
        await TestChildProcess.DisposeAllAsync(_servers);
        if (_etcd is not null)
        {
            await _etcd.DisposeAsync();
        }

        Folder.Dispose();
    }

    private TestChildProcess Start(string script)
    {
        string?[] path =
        [
            Repository.GetFullPath("artifacts/kubernetes/bin"),
            Path.GetDirectoryName(Repository.OrdoExecutablePath),
            Environment.GetEnvironmentVariable("PATH"),
        ];
        var environment = new Dictionary<string, string>
        {
            ["PATH"] = string.Join(':', path),
            ["KUBECONFIG"] = Folder["kubeconfig"],
            ["HOME"] = Folder.Path,
        };
        return TestChildProcess.StartShellCommand(Folder.Path, $"set -e\n{script}", environment);
    }
}
