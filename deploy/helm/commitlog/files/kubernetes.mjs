/** This release's StatefulSet and pods in Kubernetes' API, for the jobs around an upgrade. */
import { readFileSync } from 'node:fs';

const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, NAMESPACE, RELEASE, INSTANCE } = process.env;
const server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
const token = readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8');
const setPath = `/apis/apps/v1/namespaces/${NAMESPACE}/statefulsets/${RELEASE}`;
const podsPath = `/api/v1/namespaces/${NAMESPACE}/pods`;

/** Returns `undefined` if it does not exist. */
export function findStatefulSet() {
  return send('GET', setPath);
}

/** @param {object} patch in the format of RFC 7386, where `null` removes a field */
export async function patchStatefulSet(patch) {
  await send('PATCH', setPath, patch);
}

/** Returns the pods of the nodes by their numbers. */
export async function nodePods() {
  const labels = `app.kubernetes.io/instance=${INSTANCE},app.kubernetes.io/component=node`;
  const { items } = await send('GET', `${podsPath}?labelSelector=${encodeURIComponent(labels)}`);
  const pods = new Map();
  for (const pod of items) {
    const index = new RegExp(`^${RELEASE}-(\\d+)$`).exec(pod.metadata.name)?.[1];
    if (index !== undefined) pods.set(Number(index), pod);
  }
  return pods;
}

/** @param {string} name */
export async function deletePod(name) {
  await send('DELETE', `${podsPath}/${name}`);
}

/**
 * Returns `undefined` if the resource does not exist.
 *
 * @param {string} method
 * @param {string} path
 * @param {object} [patch]
 */
async function send(method, path, patch) {
  const response = await fetch(`${server}${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, ...(patch && { 'content-type': 'application/merge-patch+json' }) },
    body: patch && JSON.stringify(patch),
    signal: AbortSignal.timeout(30_000),
  });
  if (response.status === 404) return undefined;
  if (!response.ok) throw new Error(`${method} ${path} failed: ${await response.text()}`);
  return await response.json();
}
