"""Runs `aviary render`, and reads its Kubernetes manifests."""
import subprocess

from harness import places


def render(*words):
    ran = subprocess.run([places.aviary_binary(), "render", *map(str, words)], capture_output=True, text=True, timeout=20)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout


def pod_environment(manifests: list[dict], pod: str) -> dict[str, str]:
    """Returns the variables that Kubernetes gives a pod of the stateful set."""
    of_kind = {each["kind"]: each for each in manifests}
    [container] = of_kind["StatefulSet"]["spec"]["template"]["spec"]["containers"]
    variables = {}
    for variable in container["env"]:
        source = variable.get("valueFrom", {})
        if "secretKeyRef" in source:
            value = of_kind["Secret"]["stringData"][source["secretKeyRef"]["key"]]
        elif "configMapKeyRef" in source:
            assert source["configMapKeyRef"]["name"] == of_kind["ConfigMap"]["metadata"]["name"]
            value = of_kind["ConfigMap"]["data"][source["configMapKeyRef"]["key"]]
        else:
            value = variable.get("value", pod)
        variables[variable["name"]] = value.replace("$(POD_NAME)", pod)
    return variables
