/** Whether a container's waiting reason means that the kubelet cannot pull its image. */
export function isImagePullFailure(waitingReason: string): boolean {
  return /^(ErrImage|ImagePull|InvalidImageName)/.test(waitingReason);
}
